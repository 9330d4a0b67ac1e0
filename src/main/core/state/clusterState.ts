// The live picture of one cluster as the app knows it: an immutable snapshot, replaced with each change.
import type { AppErrorData } from '../../../shared/errors.ts'
import type { ClusterInfo } from '../../../shared/model/cluster.ts'
import type { LinkState } from '../../../shared/model/connection.ts'
import type { Network } from '../../../shared/model/network.ts'
import type { BrokenWay } from '../../../shared/model/networkTest.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { MountedShare } from '../../../shared/model/share.ts'
import type { GoneAddress } from '../../../shared/model/swarm.ts'
import type { Task, TaskState } from '../../../shared/model/task.ts'
import { openFailures } from './health/reason.ts'
import type { Strain } from './health/strain.ts'
import { placeOf } from './taskOrder.ts'
import { hasEnded } from './taskPhase.ts'

export interface ClusterState {
  readonly info: ClusterInfo | null
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
  /** Tasks that have not ended, and the latest failure of each place where nothing runs, or ended well, since. */
  readonly tasks: ReadonlyMap<string, Task>
  readonly networks: ReadonlyMap<string, Network>
  /** By service id: how many tasks the engine remembers in each state, ended ones too. */
  readonly taskStates: ReadonlyMap<string, Readonly<Partial<Record<TaskState, number>>>>
  /** Whether a full reading was ever completed; what is here may be old all the same: see `link`, `asOf`. */
  readonly synced: boolean
  /** A large swarm that nobody has asked for: the tasks of its settled services are not read, and the engine's counts stand for them. */
  readonly partial?: boolean
  /** ISO time of the last complete reading. */
  readonly asOf: string | null
  /** The link is up, but there is no swarm to show. */
  readonly problem: AppErrorData | null
  readonly link: LinkState
  /** The manager in use advertises an address that it no longer has. */
  readonly goneAddress?: GoneAddress | null
  /** Found in measured figures; none while nobody measures. */
  readonly strains?: readonly Strain[]
  /** Between nodes, where several network tests in a row lost all packets. */
  readonly brokenWays?: readonly BrokenWay[]
  /** Empty until the background check has found a mounted share. */
  readonly shares?: readonly MountedShare[]
  /** None while no service keeps data on a node's own disk. */
  readonly backups?: ServiceBackups | null
}

/**
 * By id, of services that keep data on a node's own disk: when the newest backup was made, of what was not backed up for longest; null
 * where some of it has none. Excluded ones are left out.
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

/** Whether all tasks are known. */
export const isWhole = ({ synced, partial }: ClusterState): boolean => synced && partial !== true

/** What the manager's clock says, by which tasks, services and events are stamped. Milliseconds. */
export const clusterTime = (info: Pick<ClusterInfo, 'clockAhead'> | null, now: number): number =>
  now + (info?.clockAhead ?? 0) * 1000

/** What the live picture keeps of all tasks of one service: bounded, however long its history. */
export function keptTasks(tasks: readonly Task[]): Task[] {
  const kept = tasks.filter((task) => !hasEnded(task.phase))
  const failed = new Map<string, Task>()
  for (const task of openFailures(tasks)) if (!failed.has(placeOf(task))) failed.set(placeOf(task), task)
  return [...kept, ...failed.values()]
}

/** How many there are in each engine state. */
export function countStates(tasks: readonly Task[]): Partial<Record<TaskState, number>> {
  const counts: Partial<Record<TaskState, number>> = {}
  for (const task of tasks) counts[task.state] = (counts[task.state] ?? 0) + 1
  return counts
}
