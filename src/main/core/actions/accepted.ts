// What the engine's acceptance of an action leaves to be known: about what, how to follow it, and how to take it back.
import type { Action } from '../../../shared/actions/index.ts'
import type { Operation, OperationState, OperationStep } from '../../../shared/model/operation.ts'
import type { TargetKind } from '../../../shared/actions/describe.ts'
import type { ClusterState } from '../state/clusterState.ts'
import type { Engine } from '../docker/engine.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { RawSpec } from '../state/read/rawService.ts'

/** What an action of several steps may use; each throws what keeps it from that. */
export interface StepTools {
  /** The connected engine, waiting for a lost link to come back as long as `signal` allows. */
  engine(signal: AbortSignal): Promise<Engine>
  /** The live picture as it is now. */
  state(): ClusterState
}

/** Runs an action on a saved connection, as `Operations.run` does. */
export type RunAction = (connectionId: string, action: Action, caller: Caller) => Promise<Operation>

/** How an action of several steps stands. The last one has another state than `running`. */
export interface StepSighting {
  readonly state: OperationState
  readonly progress: { readonly done: number; readonly total: number } | null
  readonly detail: string
  readonly log: readonly string[]
  readonly steps: readonly OperationStep[]
  readonly exitCode?: number
}

/** How to tell when an accepted action is done. */
export type Follow =
  /** The tasks of `spec` run and stay, or a job has finished. `rollback`: going back is what was asked. */
  | { readonly kind: 'serviceConverges'; readonly serviceId: string; readonly rollback: boolean }
  /** The service was started as a job, whatever its mode, and its run has finished. */
  | { readonly kind: 'jobEnds'; readonly serviceId: string }
  /** The last task of a removed service is gone. */
  | { readonly kind: 'tasksGone'; readonly serviceId: string }
  /** The node runs no task any more. */
  | { readonly kind: 'nodeDrains'; readonly nodeId: string }
  /**
   * The node has become what its spec says: a manager that answers the others, or a worker none of them counts on.
   * `connected`: it is the node that the connection leads to, which as a worker tells nothing of the swarm.
   */
  | {
      readonly kind: 'roleSettles'
      readonly nodeId: string
      readonly role: 'manager' | 'worker'
      readonly connected: boolean
    }
  /** Every node has a certificate of the new root. `round`: CAConfig.ForceRotate; `issuerBefore`: who signed before it. */
  | { readonly kind: 'caRotates'; readonly round: number; readonly issuerBefore: string }
  /**
   * Several steps, done from here: the generator does them and says how it stands after each change. When its signal
   * aborts (the user stopped it) it ends the request under way and returns; what was not begun is left out.
   */
  | {
      readonly kind: 'steps'
      readonly run: (tools: StepTools, signal: AbortSignal) => AsyncIterable<StepSighting>
    }
  /** Accepted is done. `detail` says so in one clause. */
  | { readonly kind: 'nothing'; readonly detail: string }

export interface Accepted {
  readonly target: {
    readonly kind: TargetKind
    /** Null where it is not known: a worker is not told its swarm's. */
    readonly id: string | null
    readonly name: string
  }
  readonly follow: Follow
  /** What docker would print besides, such as a digest that could not be resolved. */
  readonly warnings: readonly string[]
  readonly undo: Action | null
  /** The action with what was found out, so that its command line is exact (names, labels to remove). */
  readonly action: Action
  /** The command lines, where the action alone does not hold all that they name. */
  readonly commands?: readonly string[]
  /** Told the id of its operation, before that does anything. */
  readonly begun?: (operationId: string) => void
  /** Runs after the change has converged and before the operation ends. If it throws, the operation fails with that error. */
  readonly verify?: (tools: StepTools, signal: AbortSignal) => Promise<void>
  /** Told once it is over. */
  readonly ended?: (state: OperationState, detail: string) => void
  /**
   * Temporary changes that are in place right now, one sentence each, ending with the command that reverts it. Shutdown reports
   * them if the cleanup fails. Replica counts noted in `secondTasks` are reported without this.
   */
  readonly leftovers?: () => readonly string[]
  /**
   * Reverts a temporary change that a stop by the user leaves for Undo. Runs at shutdown, after the steps have ended.
   * @returns a sentence for the audit log, or null if there was nothing to revert
   */
  readonly revertOnQuit?: (engine: Engine, signal: AbortSignal) => Promise<string | null>
}

export type { RawSpec }
