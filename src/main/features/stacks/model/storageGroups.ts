// Decides which services get a storage node, and which of them must get the same node.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { writtenLocalData } from '#shared/model/swarm/service.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { isPinned, ownConstraints } from '#shared/swarm/dataPin.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import type { Json } from '#shared/util/json.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { maxTasksPerNode, replicaCount, summarizeSpec } from '../../services/index.ts'
import type { NodeInspection } from './inspectNodes.ts'
import { findLocalMounts, groupByData, isGlobal, overlaps, type DataMount } from './dataMounts.ts'

export type StorageState = Pick<ClusterState, 'nodes' | 'services' | 'tasks'>

export interface PlannedService {
  readonly name: string
  readonly spec: Json
  /** The running service's spec. */
  readonly before?: Json | undefined
  /** The spec in the stack's last revision, if the service has been removed since. */
  readonly removed?: Json | undefined
  /** The targets of a project's mounted folders, which all replicas must share. */
  readonly folders?: readonly string[]
}

export interface StorageGroup {
  /** The services to pin. */
  readonly services: readonly PlannedService[]
  /** Their mounts of data that some service writes. */
  readonly data: readonly DataMount[]
  /** Their other local mounts, such as configuration. */
  readonly inputs: readonly DataMount[]
  /** The nodes to which the running services are pinned, although the new specs are not. */
  readonly keptOn: readonly string[]
  /** The nodes of other services that use the data. */
  readonly usedOn: readonly string[]
  /** The nodes to which the services were pinned before they were removed. */
  readonly lastOn: readonly string[]
}

/** A node that has lost a built image still has the service's data. */
export const listStorageConstraints = (spec: Json | undefined): string[] =>
  spec === undefined
    ? []
    : ownConstraints(summarizeSpec(spec).constraints).filter((each) => !isImageConstraint(each))

function findPinnedNodes(constraints: readonly string[], { nodes }: StorageState): SwarmNode[] {
  if (!isPinned(constraints, nodes)) return []
  return [...nodes.values()].filter((node) => meetsConstraints(node, constraints))
}

const toIds = (nodes: readonly SwarmNode[]): string[] => nodes.map(({ id }) => id)

/** @param found if omitted, returns the groups that may need a node, depending on what the nodes report */
export function findStorageGroups(
  planned: readonly PlannedService[],
  state: StorageState,
  found?: NodeInspection,
): StorageGroup[] {
  const members = planned
    .filter(({ spec }) => !isGlobal(spec))
    .map((service) => {
      const { spec, before } = service
      const constraints = listStorageConstraints(spec)
      const mounts = findLocalMounts(spec, found)
      const old = findLocalMounts(before ?? {}, found)
      const hadData = found !== undefined && old.some(({ isWritten }) => isWritten)
      const gainsMount = mounts.some(
        (each) =>
          !old.some(({ source, isWritten }) => source === each.source && isWritten === each.isWritten),
      )
      const kept = findPinnedNodes(listStorageConstraints(before), state).filter((node) =>
        meetsConstraints(node, constraints),
      )
      const canPin = !isPinned(constraints, state.nodes) && (replicaCount(spec) ?? 1) <= maxTasksPerNode(spec)
      return { ...service, mounts, kept, isOpen: canPin && (kept.length > 0 || (gainsMount && !hadData)) }
    })
  return groupByData(members).flatMap((group) => {
    const services = group.filter(({ isOpen }) => isOpen)
    if (services.length === 0) return []
    const mounts = services.flatMap((each) => each.mounts)
    const writers = findWriters(mounts, state)
    const written = [
      ...group.flatMap((each) => each.mounts.flatMap((mount) => (mount.isWritten ? mount.location : []))),
      ...writers.flatMap(({ locations }) => locations),
    ]
    const data = mounts.filter(({ location }) => written.some((each) => overlaps(each, location)))
    const keptOn = toIds(services.flatMap(({ kept }) => kept))
    const usedOn = [
      ...writers.map(({ nodeId }) => nodeId),
      ...toIds(group.flatMap(({ spec }) => findPinnedNodes(listStorageConstraints(spec), state))),
    ]
    const needsOneNode = group.some(({ spec, mounts: own, folders = [] }) =>
      own.some(
        ({ isWritten, target }) =>
          isWritten && (replicaCount(spec) === 1 || folders.includes(cleanPath(target))),
      ),
    )
    if (data.length === 0 || (!needsOneNode && keptOn.length + usedOn.length === 0)) return []
    const lastOn = toIds(
      services.flatMap(({ removed }) => findPinnedNodes(listStorageConstraints(removed), state)),
    )
    return { services, data, inputs: mounts.filter((each) => !data.includes(each)), keptOn, usedOn, lastOn }
  })
}

/** The existing services that write any of the data, each on a single node. */
function findWriters(mounts: readonly DataMount[], state: StorageState) {
  return [...state.services.values()].flatMap(({ id, mode, data, constraints }) => {
    const locations = writtenLocalData(data)
      .map((source) => data.boundFolders?.[source] ?? source)
      .filter((each) => mounts.some(({ location }) => overlaps(each, location)))
    if (locations.length === 0 || mode.kind !== 'replicated') return []
    const pinned = toIds(findPinnedNodes(constraints, state))
    const nodeIds =
      pinned.length > 0 || mode.replicas !== 1
        ? pinned
        : [...state.tasks.values()].flatMap(({ serviceId, phase, nodeId }) =>
            serviceId === id && phase === 'running' ? (nodeId ?? []) : [],
          )
    return nodeIds.map((nodeId) => ({ nodeId, locations }))
  })
}
