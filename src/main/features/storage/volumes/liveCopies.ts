// Decides which nodes hold the current data of a volume or host path. A move or a rescheduled task leaves a copy
// with the same name behind, so everything that picks a node for a volume must use this module.
import type { Volume } from '#shared/model/data/volume.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { findPinnedNodeReference } from '#shared/swarm/lostNode.ts'
import { replaces, resolveNode } from '#shared/swarm/nodeIdentity.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { currentNodeId, findCurrentCopy, movesSince } from '#core/state/health/dataFacts.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import type { DriverConfig } from './volumeLocation.ts'

type MoveFacts = Pick<ClusterState, 'nodes' | 'dataFacts'> & Partial<Pick<ClusterState, 'info'>>
type Swarm = MoveFacts & Pick<ClusterState, 'services' | 'tasks'>

interface Copy extends DriverConfig {
  readonly nodeId: string
  /** True if a running container mounts the copy, or a standalone container that can be started again. */
  readonly isUsed: boolean
}

interface CopySearch {
  /** A volume name or a host path. */
  readonly name: string
  /** The services that mount it. */
  readonly services: ReadonlyArray<{ readonly id: string }>
  readonly copies: readonly Copy[]
  /** The nodes that were searched. Any other node may have a copy. */
  readonly readNodes: ReadonlySet<string>
}

export interface LiveCopies {
  /** See `Volume.liveNodes`. */
  readonly liveNodes: string[]
  readonly oldNodes: string[]
}

export const mayRunOn = ({ constraints }: Service, node: SwarmNode | undefined): boolean =>
  node !== undefined &&
  meetsConstraints(
    node,
    constraints.filter((each) => each !== STOPPED_CONSTRAINT),
  )

const tasksByService = memoize((tasks: Swarm['tasks']) =>
  Map.groupBy(tasks.values(), (task) => task.serviceId),
)

export function findLiveCopies(search: CopySearch, state: Swarm): LiveCopies {
  const { name, copies } = search
  const services = search.services.flatMap(({ id }) => state.services.get(id) ?? [])
  const local = copies.filter(
    ({ driver, options }) =>
      classifyMount({ type: 'volume', source: name, target: '', driver, options }) !== 'shared',
  )
  // A spec does not show that an external volume is a share.
  const isLocal =
    (local.length > 0 || copies.length === 0) && services.some(({ data }) => localData(data).includes(name))
  const all = copies.map(({ nodeId }) => nodeId)
  const used = copies.flatMap(({ nodeId, isUsed }) => (isUsed ? nodeId : []))
  const live = new Set([...used, ...services.flatMap((each) => locate(each, used, search, state))])
  if (isLocal)
    return { liveNodes: [...live], oldNodes: local.flatMap(({ nodeId }) => (live.has(nodeId) ? [] : nodeId)) }
  // Any node can read shared data.
  const readers = all.filter((id) => live.has(id))
  return { liveNodes: readers.length > 0 || services.length === 0 ? readers : all, oldNodes: [] }
}

/** A service that was removed and created again may be meant to start over. */
const listMoves = (service: Service, state: MoveFacts) =>
  movesSince(service.createdAt, service, { ...state, clockAhead: state.info?.clockAhead })

/** If a recorded move left the copy on `node` behind, returns the node that has the data now. */
export function findMoveTarget(
  service: Service,
  name: string,
  node: SwarmNode | undefined,
  state: MoveFacts,
): string | null {
  const source = { source: name, path: isHostPath(name) ? name : (service.data.boundFolders?.[name] ?? null) }
  const copy = node && findCurrentCopy(listMoves(service, state), service.name, node, source)
  if (!copy || (!isHostPath(copy.volume) && copy.volume !== name)) return null
  return resolveNode(copy.reference, state.nodes)?.id ?? currentNodeId(copy.reference, state.dataFacts)
}

/** Returns the nodes that may have the data of one service. */
function locate(service: Service, used: readonly string[], search: CopySearch, state: Swarm): string[] {
  const { name, copies, readNodes } = search
  const { nodes, dataFacts } = state
  const { mode, withoutData } = service
  const all = copies.map(({ nodeId }) => nodeId)
  const isAllowed = (id: string): boolean => mayRunOn(service, nodes.get(id))
  const mayHaveCopy = (id: string): boolean => all.includes(id) || !readNodes.has(id)
  const tasks = tasksByService(state.tasks).get(service.id) ?? []
  const running = tasks.flatMap(({ phase, nodeId }) => (phase === 'running' ? (nodeId ?? []) : []))
  // If a service runs without its data, the user has yet to choose between the copies.
  const undecided = withoutData.flatMap(({ sources, node, runsOn = node }) =>
    sources?.includes(name) === false ? [] : [node, runsOn],
  )
  const known = [...running, ...undecided].filter(mayHaveCopy)
  const isRunning = running.length > 0 && mode.kind === 'replicated' && running.length >= mode.replicas
  if (isRunning || (running.length === 0 && used.some(isAllowed))) return known

  const unread = [...nodes.values()]
    .filter((node) => !readNodes.has(node.id) && isAllowed(node.id))
    .filter((old) => ![...nodes.values()].some((node) => replaces(node, old)))
    .map(({ id }) => id)
  const pin = findPinnedNodeReference(service) ?? ''
  // A pin that names no known node may be a typo.
  const isPinnedToRemovedNode =
    resolveNode(pin, nodes) === undefined &&
    (listMoves(service, state).some(({ target }) => target.reference === pin) ||
      dataFacts?.formerNodes?.some(({ id, hostname }) => id === pin || hostname === pin))
  const candidates =
    [all.filter(isAllowed), unread, isPinnedToRemovedNode ? [pin] : []].find(({ length }) => length > 0) ??
    all
  const current = candidates.flatMap((id) => {
    const target = findMoveTarget(service, name, nodes.get(id), state)
    if (target === null) return id
    // If the pin contradicts the move, either copy may be the right one.
    return isAllowed(id) && !isAllowed(target) && nodes.has(target) ? [id, target] : target
  })
  return [...known, ...current, ...unread.filter((id) => tasks.some(({ nodeId }) => nodeId === id))]
}

/** Sets `liveNodes`, and marks the old copies. */
export function withLiveCopies<T extends Volume>(volume: T, state: Swarm, readNodes: ReadonlySet<string>): T {
  const copies = volume.on.map((on) => ({
    ...on,
    isUsed: on.users.some((user) => (user.running || user.service === null) && !isScratch(user)),
  }))
  const { liveNodes, oldNodes } = findLiveCopies({ ...volume, copies, readNodes }, state)
  const on = volume.on.map((each) => ({ ...each, isOld: oldNodes.includes(each.nodeId) || undefined }))
  return { ...volume, on, liveNodes }
}
