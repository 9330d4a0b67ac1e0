// The live state of one cluster: an immutable snapshot that is replaced on each change.
import type { Action } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterInfo, HealthReason } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { AdvertisedAddress, BrokenRoute, OverlayTest } from '#shared/model/setup/networkTest.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import type { Task, TaskState } from '#shared/model/swarm/task.ts'
import type { DataFacts } from './health/dataFacts.ts'
import { findUnresolvedFailures } from './health/explainServiceState.ts'
import type { MonitorResult } from './health/resourcePressure.ts'
import { getSlotKey } from './taskOrder.ts'
import { hasEnded } from './taskPhase.ts'

export interface ClusterState {
  readonly info: ClusterInfo | null
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
  /** Active tasks. If a slot has not recovered from a failure, its latest failed task is included too. */
  readonly tasks: ReadonlyMap<string, Task>
  readonly networks: ReadonlyMap<string, Network>
  /** Task counts per state, by service id. Includes the stopped tasks in Docker's history. */
  readonly taskStates: ReadonlyMap<string, Readonly<Partial<Record<TaskState, number>>>>
  /** Whether a sync has ever completed. The state may still be stale: see `link` and `asOf`. */
  readonly synced: boolean
  /**
   * True if only some tasks are loaded. In a large swarm that nobody is viewing, Swarmdeck skips the tasks of
   * stable services and relies on Docker's replica counts instead.
   */
  readonly partial?: boolean
  /** True if the state lacks the stacks that the caller's token may not see. */
  readonly isScoped?: boolean
  /** ISO time of the last complete read. */
  readonly asOf: string | null
  /** Set if the connection is up but the swarm cannot be read. */
  readonly problem: AppErrorData | null
  readonly link: LinkState
  /** The nodes that joined or started to leave the managers in the last minute, and when that was first read. */
  readonly roleChanges?: ReadonlyArray<{ readonly id: string; readonly at: number }> | undefined
  /** Set if the connected manager advertises an IP address that it no longer has. */
  readonly goneAddress?: LostAddress | null
  /** Resource shortages detected in the metrics. Empty or missing if metrics are not being collected. */
  readonly pressures?: readonly MonitorResult[]
  /** Network paths between nodes on which all packets were lost in several consecutive network tests. */
  readonly brokenRoutes?: readonly BrokenRoute[]
  /** The latest overlay test. Missing until the stored result has been read. */
  readonly overlayTest?: OverlayTest | null
  /** Nodes that the latest network test found at a new address. */
  readonly movedNodes?: readonly AdvertisedAddress[]
  readonly clonedNodes?: readonly ClonedNode[]
  /** Nodes that this computer's always-on host cannot reach. */
  readonly hostAccessFailures?: readonly HostAccessFailure[]
  /** Network shares that services mount. Empty until the background check has found a share. */
  readonly shares?: readonly MountedShare[]
  /** True if `shares` has the results of all nodes, except those that Swarmdeck has no access to. */
  readonly hasAllShares?: boolean
  /** Undefined until the first check. */
  readonly splitShares?: readonly SplitShare[]
  /** The file systems of host paths, and the recorded moves. `Service.data` and `withoutData` reflect them. */
  readonly dataFacts?: DataFacts
  /** The websites that Swarmdeck monitors. Missing until monitoring has started. */
  readonly sites?: readonly MonitoredSite[] | undefined
  /** Null or missing if no service stores data on a node's local disk. */
  readonly backups?: ServiceBackups | null
  /** The IDs of the services whose backup is old and has no schedule. */
  readonly outdatedBackups?: readonly string[] | undefined
  /** Undefined until the first check. */
  readonly unfinishedDeploys?: readonly UnfinishedDeploy[] | undefined
  /** The services that have written files below a left-out mount. */
  readonly containerFiles?: readonly HealthReason[]
  /** Undefined until the first check. */
  readonly oldPasswords?: readonly HealthReason[]
}

/** A stack's last deploy, which is running or did not succeed. */
export interface UnfinishedDeploy {
  readonly stack: string
  readonly revision: number
  readonly isRunning: boolean
  /** The names of the services that it was to change. */
  readonly changed: readonly string[]
  /** The services that it was to create, except those that it is known to have created. */
  readonly notCreated: readonly string[]
  /** The revision that ran before it. */
  readonly replaces: number | undefined
  /** Set if a service has a folder's files of a deploy that did not update it. */
  readonly newFiles?: {
    readonly revision: number
    /** False once a migration or another service has started with them. */
    readonly areUnused: boolean
    readonly undo: Action | null
  }
}

/** A node whose ID several servers use. */
export interface ClonedNode {
  readonly nodeId: string
  readonly servers: ReadonlyArray<{ readonly address: string; readonly name: string }>
}

export interface HostAccessFailure {
  readonly nodeId: string
  readonly host: string
  readonly reason: string
}

/**
 * Maps a service ID to the time of its last backup, or to null if any of its volumes has no backup. With
 * several volumes, the oldest time is used. Services that have no data on a node's disk or are excluded from
 * backups have no entry.
 */
export type ServiceBackups = ReadonlyMap<string, string | null>

export const emptyClusterState = (link: LinkState): ClusterState => ({
  info: null,
  nodes: new Map(),
  services: new Map(),
  tasks: new Map(),
  networks: new Map(),
  taskStates: new Map(),
  synced: false,
  asOf: null,
  problem: null,
  link,
})

/** Whether the state has synced and includes the tasks of every service. */
export const isFullySynced = ({ synced, partial }: ClusterState): boolean => synced && partial !== true

/**
 * Converts a local time in milliseconds to the manager's clock. Timestamps of tasks, services and events use
 * that clock.
 */
export const clusterTime = (info: Pick<ClusterInfo, 'clockAhead'> | null, now: number): number =>
  now + (info?.clockAhead ?? 0) * 1000

/**
 * Selects which of a service's tasks to keep in the cluster state: all active tasks, plus at most one
 * unresolved failure per slot. A long task history therefore does not grow the state.
 */
export function selectRetainedTasks(tasks: readonly Task[]): Task[] {
  const active = tasks.filter((task) => !hasEnded(task.phase))
  const failed = new Map<string, Task>()
  for (const task of findUnresolvedFailures(tasks))
    if (!failed.has(getSlotKey(task))) failed.set(getSlotKey(task), task)
  return [...active, ...failed.values()]
}

export function countStates(tasks: readonly Task[]): Partial<Record<TaskState, number>> {
  const counts: Partial<Record<TaskState, number>> = {}
  for (const task of tasks) counts[task.state] = (counts[task.state] ?? 0) + 1
  return counts
}

/** A share volume that a service could use at more than one location. */
export interface SplitShare {
  readonly volume: string
  readonly serviceId: string
  /** The location in the service's spec. Undefined for an external volume. */
  readonly expected: string | undefined
  /** The nodes that have another location. */
  readonly copies: ReadonlyArray<{ readonly nodeId: string; readonly location: string }>
}
