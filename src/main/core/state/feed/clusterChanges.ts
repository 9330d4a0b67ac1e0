// Diffs two cluster states into a ClusterChange, and merges and splits changes.
import { isDeepStrictEqual } from 'node:util'
import type { ClusterChange, ClusterHealth } from '#shared/state/cluster.ts'
import { isFullySynced, type ClusterState } from '../clusterState.ts'
import { clusterHealth } from '../health/health.ts'

/** Builds a change that carries the full state. Subscribers receive it first, and again after each resync. */
export function toResetChange(state: ClusterState): ClusterChange {
  return {
    reset: true,
    synced: isFullySynced(state),
    asOf: state.asOf,
    link: state.link,
    problem: state.problem,
    ...(state.info === null ? {} : { info: state.info }),
    ...(state.synced ? { health: clusterHealth(state) } : {}),
    nodes: [...state.nodes.values()],
    services: [...state.services.values()],
    tasks: [...state.tasks.values()],
    networks: [...state.networks.values()],
  }
}

/**
 * Returns the change between two states, or null if only their timestamps differ. Objects are compared by
 * identity, so `after` must reuse the unchanged objects from `before`.
 */
export function diffStates(before: ClusterState, after: ClusterState): ClusterChange | null {
  const nodes = diffMaps(before.nodes, after.nodes)
  const services = diffMaps(before.services, after.services)
  const tasks = diffMaps(before.tasks, after.tasks)
  const networks = diffMaps(before.networks, after.networks)
  const removed = {
    ...(nodes.gone.length === 0 ? {} : { nodes: nodes.gone }),
    ...(services.gone.length === 0 ? {} : { services: services.gone }),
    ...(tasks.gone.length === 0 ? {} : { tasks: tasks.gone }),
    ...(networks.gone.length === 0 ? {} : { networks: networks.gone }),
  }
  const fields: Partial<ClusterChange> = {
    ...(before.link === after.link ? {} : { link: after.link }),
    ...(before.problem === after.problem ? {} : { problem: after.problem }),
    ...(before.info === after.info || after.info === null ? {} : { info: after.info }),
    ...(nodes.fresh.length === 0 ? {} : { nodes: nodes.fresh }),
    ...(services.fresh.length === 0 ? {} : { services: services.fresh }),
    ...(tasks.fresh.length === 0 ? {} : { tasks: tasks.fresh }),
    ...(networks.fresh.length === 0 ? {} : { networks: networks.fresh }),
    ...(Object.keys(removed).length === 0 ? {} : { removed }),
  }
  const healthInputs = [
    'nodes',
    'services',
    'tasks',
    'problem',
    'synced',
    'roleChanges',
    'goneAddress',
    'pressures',
    'brokenRoutes',
    'overlayTest',
    'movedNodes',
    'clonedNodes',
    'hostAccessFailures',
    'shares',
    'sites',
    'backups',
    'outdatedBackups',
    'unfinishedDeploys',
    'containerFiles',
    'oldPasswords',
  ] as const
  if (Object.keys(fields).length === 0 && healthInputs.every((key) => before[key] === after[key])) return null
  const health =
    after.synced && healthInputs.some((key) => before[key] !== after[key]) ? clusterHealth(after) : null
  const sameHealth = health === null || (before.synced && isSameHealth(clusterHealth(before), health))
  return {
    reset: false,
    synced: isFullySynced(after),
    asOf: after.asOf,
    ...fields,
    ...(sameHealth || health === null ? {} : { health }),
  }
}

/** Merges two queued changes into one with the same effect. */
export function mergeChanges(older: ClusterChange, newer: ClusterChange): ClusterChange {
  if (newer.reset) return newer
  const removed = {
    nodes: mergeRemoved(older.removed?.nodes, newer.removed?.nodes, newer.nodes),
    services: mergeRemoved(older.removed?.services, newer.removed?.services, newer.services),
    tasks: mergeRemoved(older.removed?.tasks, newer.removed?.tasks, newer.tasks),
    networks: mergeRemoved(older.removed?.networks, newer.removed?.networks, newer.networks),
  }
  return {
    ...older,
    ...newer,
    reset: older.reset,
    nodes: mergeObjects(older.nodes, newer.nodes, newer.removed?.nodes),
    services: mergeObjects(older.services, newer.services, newer.removed?.services),
    tasks: mergeObjects(older.tasks, newer.tasks, newer.removed?.tasks),
    networks: mergeObjects(older.networks, newer.networks, newer.removed?.networks),
    removed,
  }
}

/** Caps the size of a streamed change, so that processing it takes about 20 ms at most. */
const MAX_OBJECTS_PER_CHANGE = 2_000

/** Splits a large change into its first chunk and the rest. Only the last chunk is marked as synced. */
export function splitChange(change: ClusterChange): readonly [ClusterChange, ClusterChange | null] {
  const { nodes = [], services = [], networks = [], tasks = [], ...rest } = change
  if (nodes.length + services.length + networks.length + tasks.length <= MAX_OBJECTS_PER_CHANGE)
    return [change, null]
  let capacity = MAX_OBJECTS_PER_CHANGE
  const splitList = <T>(list: readonly T[]): readonly [T[], T[]] => {
    const count = Math.min(capacity, list.length)
    capacity -= count
    return [list.slice(0, count), list.slice(count)]
  }
  const [nodesNow, nodesLater] = splitList(nodes)
  const [servicesNow, servicesLater] = splitList(services)
  const [networksNow, networksLater] = splitList(networks)
  const [tasksNow, tasksLater] = splitList(tasks)
  return [
    {
      ...rest,
      synced: false,
      nodes: nodesNow,
      services: servicesNow,
      networks: networksNow,
      tasks: tasksNow,
    },
    {
      reset: false,
      synced: change.synced,
      asOf: change.asOf,
      nodes: nodesLater,
      services: servicesLater,
      networks: networksLater,
      tasks: tasksLater,
    },
  ]
}

function mergeObjects<T extends { readonly id: string }>(
  older: T[] | undefined,
  newer: T[] | undefined,
  removed: readonly string[] | undefined,
): T[] {
  if (newer === undefined && removed === undefined) return older ?? []
  const merged = new Map((older ?? []).map((each) => [each.id, each]))
  for (const id of removed ?? []) merged.delete(id)
  for (const each of newer ?? []) merged.set(each.id, each)
  return [...merged.values()]
}

function mergeRemoved(
  older: readonly string[] | undefined,
  newer: readonly string[] | undefined,
  restored: readonly { readonly id: string }[] | undefined,
): string[] {
  const ids = new Set([...(older ?? []), ...(newer ?? [])])
  for (const { id } of restored ?? []) ids.delete(id)
  return [...ids]
}

function diffMaps<T>(
  before: ReadonlyMap<string, T>,
  after: ReadonlyMap<string, T>,
): { fresh: T[]; gone: string[] } {
  if (before === after) return { fresh: [], gone: [] }
  const fresh: T[] = []
  for (const [id, value] of after) if (before.get(id) !== value) fresh.push(value)
  return { fresh, gone: [...before.keys()].filter((id) => !after.has(id)) }
}

const isSameHealth = (a: ClusterHealth, b: ClusterHealth): boolean =>
  isDeepStrictEqual({ ...a, asOf: '' }, { ...b, asOf: '' })
