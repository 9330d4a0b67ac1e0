// The result of an action that Docker accepted: its target, how to track its progress and how to undo it.
import type { Action } from '#shared/actions/index.ts'
import type { Advice, Operation, OperationState, OperationStep } from '#shared/state/operation.ts'
import type { TargetKind } from '#shared/actions/describeAction.ts'
import type { ClusterState } from '../state/clusterState.ts'
import type { Engine } from '../docker/engine.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { RawSpec } from '../state/read/rawService.ts'
import type { FeedHistory } from '../state/read/services.ts'
import type { SiteGuard } from './siteCheckAfterDeploy.ts'
import type { CertificateCheck } from './watchRoleChange.ts'

/** Cluster access for multi-step actions. The methods throw if the cluster is unavailable. */
export interface StepTools {
  /**
   * Returns the Docker client. If the connection is lost, waits until it recovers or `signal` aborts. The
   * client may point to another manager after a failover, so use `ActionTools.nodeHost` to reach a specific
   * node.
   */
  engine(signal: AbortSignal): Promise<Engine>
  /** The cached state, which can be seconds old. Base a decision on `ActionTools.clusterState` instead. */
  state(): ClusterState
  history?(): FeedHistory
}

/** Runs an action on a saved connection, as `Operations.run` does. */
export type RunAction = (connectionId: string, action: Action, caller: Caller) => Promise<Operation>

/** Status of a multi-step action. `state` is `running` in every update except the final update. */
export interface StepStatus {
  readonly state: OperationState
  readonly progress: { readonly done: number; readonly total: number } | null
  readonly detail: string
  readonly log: readonly string[]
  readonly steps: readonly OperationStep[]
  readonly exitCode?: number
  readonly evidence?: string | undefined
  readonly failedServices?: string[]
  readonly downServices?: string[]
  readonly unverified?: string | undefined
  readonly hasNodeFault?: boolean
  /** Replaces the undo, if the action planned its changes late or ended without any. */
  readonly undo?: Action | null
}

/** How to tell when an accepted action is done. */
export type FollowPlan =
  /**
   * Done when the new tasks are stable or, for a job, when the job has finished. `rollback` is true if the
   * user requested a rollback.
   */
  | {
      readonly kind: 'serviceConverges'
      readonly serviceId: string
      readonly rollback: boolean
      /** The service version that the update replaced. Polls that return it, or an older one, are stale. */
      readonly replacedVersion?: number
      /** Defaults to the specs that the operation sent. */
      readonly requestedSpecs?: Engine['requestedSpecs']
      /** Set if the service already had the requested spec. This text is then the result of a success. */
      readonly unchanged?: string
    }
  /** Done when the service's tasks have exited. The service is treated as a job even if it is not in job mode. */
  | { readonly kind: 'jobEnds'; readonly serviceId: string }
  /** Done when the last task of a removed service is gone. */
  | { readonly kind: 'tasksGone'; readonly serviceId: string }
  /** Done when no tasks are left on the node. */
  | { readonly kind: 'nodeDrains'; readonly nodeId: string }
  /**
   * Done when a promoted node is a reachable manager, or a demoted node has left the quorum.
   * `connected` is true if Swarmdeck is connected through this node. Demoting that node leaves Swarmdeck
   * unable to read the swarm.
   */
  | {
      readonly kind: 'roleSettles'
      readonly nodeId: string
      readonly role: 'manager' | 'worker'
      readonly connected: boolean
      /** If set, a demotion also waits for the node's worker certificate. */
      readonly hasWorkerCertificate?: CertificateCheck
    }
  /**
   * Done when every node has a certificate from the new root CA. `round` is the value of the
   * CAConfig.ForceRotate counter for this rotation. `issuerBefore` is the issuer before the rotation.
   */
  | { readonly kind: 'caRotates'; readonly round: number; readonly issuerBefore: string }
  /**
   * For an action with several steps, which Swarmdeck runs itself. `run` yields a status after each change.
   * The signal aborts if the user stops the operation. The generator then cancels the current request and
   * skips the remaining steps.
   */
  | {
      readonly kind: 'steps'
      readonly run: (tools: StepTools, signal: AbortSignal) => AsyncIterable<StepStatus>
    }
  /** There is nothing to wait for after Docker accepts the request. `detail` briefly describes the result. */
  | { readonly kind: 'nothing'; readonly detail: string }

export interface AcceptedAction {
  readonly target: {
    readonly kind: TargetKind
    /** Null if unknown. For example, a worker does not know its swarm's id. */
    readonly id: string | null
    readonly name: string
  }
  readonly follow: FollowPlan
  /** Warnings that the Docker CLI would print, such as a digest that could not be resolved. */
  readonly warnings: readonly string[]
  readonly undo: Action | null
  /** The updated services' specs before the operation, by name. The action guard sets this. */
  readonly originalSpecs?: ReadonlyMap<string, RawSpec>
  /** The action with its names and labels resolved, so that the equivalent CLI command can be shown. */
  readonly action: Action
  /** The equivalent CLI commands. Set only if they cannot be derived from `action`. */
  readonly commands?: readonly string[]
  /** Called before the operation does any work. */
  readonly onStart?: (operationId: string) => void
  /** A final check that runs after the change has converged. If it throws, the operation fails with that error. */
  readonly verify?: (tools: StepTools, signal: AbortSignal) => Promise<void>
  /**
   * Checks that the service's websites still respond after the change has converged. Set for actions that
   * declare `checksSitesOf`.
   */
  readonly siteGuard?: SiteGuard | undefined
  /**
   * The revision ID or app image that a deploy rolls out. After a failure, the problem ends once the target is
   * healthy on this version. Returns undefined if healthy tasks would not show that the deploy worked.
   */
  readonly version?: () => string | undefined
  /** Called after a failure. True if the services and their data are as before, so that it is not a problem. */
  readonly isUnchanged?: () => boolean
  /** Called after a success. */
  readonly advice?: () => Advice[]
  readonly onEnd?: (state: OperationState, detail: string) => void
  /**
   * Lists the temporary changes that are still in effect, each with the command that reverts it. The list is
   * shown if cleanup fails at shutdown. Leave out temporary replica counts, because `replicaJournal` already
   * reports them.
   */
  readonly leftovers?: () => readonly string[]
  /**
   * Called when Swarmdeck quits, after the steps have finished. Reverts any temporary change that a stopped
   * operation left behind and the user has not undone.
   * @returns a sentence for the audit log, or null if there was nothing to revert
   */
  readonly revertOnQuit?: (engine: Engine, signal: AbortSignal) => Promise<string | null>
}
