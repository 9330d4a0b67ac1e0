// Dependencies of the automation rules, their triggers and the runner.
import type { Action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { AlertCursor, AutomationRule, ByLoad, RuleProblem } from '#shared/state/automation.ts'
import type { AlertRule } from '#shared/state/alert.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Log } from '#core/deps.ts'
import type { TokenState } from '../accessTokens/index.ts'
import type { CapacityEstimate } from '../services/index.ts'
import type { StackBranchStatus } from '../stacks/index.ts'
import type { RuleStore } from './ruleStore.ts'
import type { LoadSample } from './autoscaler.ts'
import type { FailedRun } from '../backups/index.ts'

export interface AutomationDeps {
  readonly ruleStore: RuleStore
  /** Runs an action and waits for its result. Aborting `signal` stops the operation. */
  readonly run: (
    connectionId: string,
    action: Action,
    caller: Caller,
    signal: AbortSignal,
  ) => Promise<Operation>
  /**
   * Returns the service's latest load, or a problem that explains why the load is unavailable. Returns null if
   * the service is scaled to 0.
   */
  readonly loadOf: (
    connectionId: string,
    service: string,
    metric: ByLoad['figure'],
  ) => Load | RuleBlocker | null
  /** Services with autoscaler labels, or null if the cluster is not connected. */
  readonly listAutoscaled: (connectionId: string) => readonly AutoscaledService[] | null
  /** Whether the action would restart a job that is still running, no matter who started it. */
  readonly isJobRunning: (connectionId: string, action: Action) => boolean
  /** Explains why none of the job's tasks can start. Returns null if the action has no stalled job. */
  readonly getStallReason: (connectionId: string, action: Action) => string | null
  readonly isStackStopped: (connectionId: string, stack: string) => boolean
  /** Null if the cluster's state is unknown. */
  readonly hasStack: (connectionId: string, stack: string) => boolean | null
  readonly hasDeployRecovered: (connectionId: string, stack: string, since: string) => boolean
  readonly isConnected: (connectionId: string) => boolean
  /** No rule starts in the first minute after a wake, because a dead connection may still look connected. */
  readonly isSettling: () => boolean
  readonly backups: {
    /** Returns why a retry would be in vain, or null if it is worth an attempt. Interrupts no service. */
    findObstacle(rule: AutomationRule, caller: Caller): Promise<string | null>
    /** When the newest backup at the rule's destinations was made. */
    findNewestTime(rule: AutomationRule): string | undefined
    /** Whether later backups have made up for the run. Lists the volumes on every node. */
    isBackedUp(rule: AutomationRule, caller: Caller, run: FailedRun): Promise<boolean>
    describeLastBackup(rule: AutomationRule): string
  }
  /** Returns the alerts that an alert rule has raised since the given cursor, oldest first. */
  readonly alertsAfter: (connectionId: string, ruleId: string, cursor: AlertCursor) => readonly RaisedAlert[]
  readonly alertRules: () => ReadonlyArray<Pick<AlertRule, 'id' | 'name'>>
  /** Returns the service's current image, or undefined if the cluster is not connected or has no such service. */
  readonly imageOf?: (connectionId: string, service: string) => string | undefined
  readonly newestAlertId: () => number
  /**
   * Compares a deployed stack with its Git branch. Returns null if there is no result, for example because
   * the stack has no services or was redeployed during the comparison.
   */
  readonly commits: (
    connectionId: string,
    stack: string,
    signal: AbortSignal,
  ) => Promise<StackBranchStatus | null>
  /** Tracks a run, so that shutdown waits until its outcome is recorded. */
  readonly track: <T>(rule: AutomationRule, run: () => Promise<T>) => Promise<T>
  readonly tokens: () => readonly TokenState[]
  /** Records in the audit log that a rule was changed. */
  readonly audit: (caller: Caller, rule: AutomationRule, text: string) => void
  readonly caller: Caller
  readonly log: Log
}

/** The reason that a rule cannot run. The `since` timestamp is added when the problem is stored. */
export type RuleBlocker = Omit<RuleProblem, 'since'>

export interface RaisedAlert extends Readonly<AlertCursor> {
  readonly text: string
  /** Null if the alert is not about a node. */
  readonly nodeId: string | null
}

export interface Load extends LoadSample {
  /**
   * Estimates how many of the requested additional tasks fit on the nodes, and explains why the remaining
   * tasks do not fit.
   */
  readonly checkCapacity: (additionalTasks: number) => Pick<CapacityEstimate, 'placed' | 'reasons'>
}

/** A service whose labels request autoscaling. */
export interface AutoscaledService {
  readonly service: string
  readonly when: ByLoad
}
