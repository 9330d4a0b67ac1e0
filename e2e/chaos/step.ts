// In each step, the chaos test makes Swarmdeck run one action. Some steps also inject a failure.
import type { Backup } from './backupLedger.ts'
import type { Destination } from './destination.ts'
import type { Lab, Task } from './lab.ts'
import type { Outcome, Swarmdeck } from './swarmdeck.ts'
import type { WorkloadName } from './workloads.ts'

export interface Context {
  readonly lab: Lab
  readonly swarmdeck: Swarmdeck
  readonly destination: Destination
  /** Where each workload ran when the step started. */
  readonly tasks: Readonly<Record<WorkloadName, Task>>
  /** The backups that were listed when the step started, oldest first. */
  readonly backups: readonly Backup[]
  /** The workloads that Swarm has moved away from their data. Either of their copies may be the right one. */
  readonly displaced: ReadonlySet<WorkloadName>
  /** Unique within a run, and valid in a volume name. */
  readonly stepId: string
  readonly hasFailure: boolean
}

export interface Action {
  readonly description: string
  /**
   * If true, no failure is injected during this action. Set it if a failure would break the test code itself,
   * for example because the action runs commands directly on the nodes.
   */
  readonly withoutFailure?: boolean
  /**
   * A specific failure to inject instead of a random one. Set this for actions that a random failure would
   * rarely affect. Steps without a failure ignore it.
   */
  readonly failure?: Omit<ScheduledFailure, 'durationMs'>
  /** A failure that is always injected. */
  readonly requiredFailure?: ScheduledFailure
  /** Actions that have to run first, as separate steps without failures. */
  prerequisites?(context: Context): readonly Action[]
  run(context: Context): Promise<ActionResult>
}

/** Describes the changes that the action requested, so that the invariant checks allow them. */
export interface ActionResult {
  readonly outcome: Outcome
  readonly backup?: BackupRequest
  /** The backups that the action tried to restore over their workloads' data. */
  readonly restored?: readonly Backup[]
  /** The node that the action killed and restored from backups. */
  readonly lostNode?: string
  /** For a move without a failure: the bytes that the new node received from the old node's sshd. */
  readonly directBytes?: number | undefined
  /** The IDs of writes that the action deleted on purpose. They do not count as data loss. */
  readonly deletedWrites?: readonly string[]
  /**
   * Runs after the injected failure ends and before the test waits for the services. Returns any mismatches
   * between Swarmdeck's reports and the actual state.
   */
  finish?(): Promise<string[]>
  /** Runs after the injected failure has ended. Returns any unwanted changes that an automation rule made. */
  findHarm?(): Promise<string[]>
  /**
   * Runs after a successful action, once the services are running. Returns any mismatches between Swarmdeck's
   * reports and the actual state.
   */
  verify?(after: Pick<Context, 'tasks' | 'backups'>): string[] | Promise<string[]>
}

export interface BackupRequest {
  /** `manual`, or the name of the rule. */
  readonly owner: string
  readonly workloads: readonly WorkloadName[]
  readonly keep: number
}

export interface Failure {
  readonly description: string
  start(context: Context): Promise<ActiveFailure>
}

export interface ActiveFailure {
  readonly killedNode?: string
  /** Whether Swarmdeck cannot change any service until the failure ends. */
  readonly blocksSwarmdeck?: boolean
  end(): Promise<void>
}

export interface ScheduledFailure extends Failure {
  /**
   * The delay from the start of the action to the failure. If null, the failure is injected before the action.
   * `untilStopped` injects it as soon as Swarmdeck has stopped a service.
   */
  readonly delayMs: number | 'untilStopped' | null
  /** The failure lasts longer if Swarmdeck has yet to restart a service that it stopped. */
  readonly durationMs: number
}

export interface Step {
  readonly id: string
  readonly kind: string
  readonly action: Action
  readonly failure: ScheduledFailure | null
}
