// Combines a service's spec and tasks with what Docker does not know about its data: the file systems of its host
// paths, and the moves and restores that Swarmdeck made.
import type { FormerEntry, SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service, type ServiceData, type WithoutData } from '#shared/model/swarm/service.ts'
import { mayStillRun, type Task } from '#shared/model/swarm/task.ts'
import {
  classifyMount,
  type HostPathInfo,
  isAmbiguousFileSystem,
  suggestsShare,
} from '#shared/storage/classifyMount.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { DataHistory } from './dataHistory.ts'

interface Copy {
  /** A volume name or a host path. */
  readonly volume: string
  /** The node's hostname, or its ID if the hostname is not unique. */
  readonly reference: string
}

interface DataSource {
  /** A volume name or a host path. */
  readonly source: string
  /** The host path of a bind mount, or of a volume that binds a folder. */
  readonly path: string | null
}

/** After a restore from a backup, `source` and `target` can be the same. */
export interface DataMove {
  /** ISO time on this computer's clock. */
  readonly at: string
  readonly services: readonly string[]
  readonly source: Copy
  readonly target: Copy
  /** For a restore, the ID of its node. */
  readonly restoredOn?: string | undefined
  /** Earlier releases recorded the nodes that were down instead. */
  readonly downNodes?: readonly string[] | undefined
}

export interface PathBackup {
  /** The hostname of the node that was read. */
  readonly node: string
  readonly service: string | null
  readonly isShare: boolean
}

export interface FormerNode extends FormerEntry {
  readonly hostname: string
  /** The ID of the node that has taken its place. */
  readonly successor?: string
  readonly copiedLabels?: readonly string[] | undefined
}

export interface DataFacts {
  /** The nodes that are down or were removed, newest first. */
  readonly formerNodes?: readonly FormerNode[]
  /** The backups of each host path that a backup has seen on a share, newest first. */
  readonly pathBackups?: ReadonlyMap<string, readonly PathBackup[]>
  /** By node ID, then by path. Has only paths whose file system is known. */
  readonly hostPaths: ReadonlyMap<string, ReadonlyMap<string, HostPathInfo>>
  /** Maps the former node ID of each server that rejoined with its data to its current node ID. */
  readonly rejoined?: ReadonlyMap<string, string>
  /** By service name. */
  readonly histories?: ReadonlyMap<string, DataHistory>
  /** Oldest first. */
  readonly moves: readonly DataMove[]
}
export const noDataFacts: DataFacts = { hostPaths: new Map(), moves: [] }

/** The node that now has the data that was stored on the node `id`. */
export const currentNodeId = (id: string, facts: DataFacts | undefined): string =>
  facts?.rejoined?.get(id) ?? id

export interface DataContext {
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly dataFacts?: DataFacts | undefined
  /** The number of seconds by which the manager's clock is ahead of this computer's. */
  readonly clockAhead?: number | undefined
}

export function listLocalSources(data: ServiceData): DataSource[] {
  const folders = new Map(Object.entries(data.boundFolders ?? {}))
  return localData(data).map((source) => ({
    source,
    path: isHostPath(source) ? source : (folders.get(source) ?? null),
  }))
}

const listReports = (path: string, nodeIds: Iterable<string | null>, { dataFacts }: DataContext) =>
  [...nodeIds].flatMap((id) => dataFacts?.hostPaths.get(id ?? '')?.get(path) ?? [])

const isOnOwnDisk = (path: string, info: HostPathInfo): boolean =>
  classifyMount({ type: 'bind', source: path, target: '' }, {}, info) === 'local' &&
  !isAmbiguousFileSystem(info.fileSystem)

/** Returns null if none of the nodes has reported the path. */
export function isLocalPath(
  path: string,
  nodeIds: readonly (string | null)[],
  context: DataContext,
): boolean | null {
  const reports = listReports(path, nodeIds, context)
  return reports.length === 0 ? null : reports.some((info) => isOnOwnDisk(path, info))
}

/** If none of the nodes has reported the path, a share at the same path on the other nodes counts. */
function classifyPath(path: string, nodeIds: readonly (string | null)[], context: DataContext) {
  const own = listReports(path, nodeIds, context)
  const reports = own.length > 0 ? own : listReports(path, context.dataFacts?.hostPaths.keys() ?? [], context)
  const isLocal = (info: HostPathInfo) => (own.length > 0 ? isOnOwnDisk(path, info) : !suggestsShare(info))
  if (reports.length === 0 || reports.some(isLocal)) return 'local'
  return reports.some(({ fileSystem }) => isAmbiguousFileSystem(fileSystem)) ? 'ambiguous' : 'notLocal'
}

const isActive = ({ phase }: Task): boolean => phase === 'running' || phase === 'starting'

/** Removes the host paths that are not local on the service's nodes from `data`. */
export function withFileSystems(service: Service, tasks: readonly Task[], context: DataContext): Service {
  const { declaredData: declared = service.data, ...rest } = service
  if (declared.hostPaths.length === 0 && declared.boundFolders === undefined && declared === service.data)
    return service
  const current = tasks.filter((task) => isActive(task) || mayStillRun(task))
  const nodeIds = (current.length > 0 ? current : tasks).map(({ nodeId }) => nodeId)
  const { notLocal, ambiguous } = Object.groupBy(listLocalSources(declared), ({ path }) =>
    path === null ? 'local' : classifyPath(path, nodeIds, context),
  )
  if (!notLocal && !ambiguous) return { ...rest, data: declared }
  const isLocal = (source: string): boolean => !notLocal?.some((each) => each.source === source)
  const { boundFolders = {}, ...other } = declared
  const bound = Object.entries(boundFolders).filter(([volume]) => isLocal(volume))
  const data = {
    ...other,
    ...(ambiguous && { possiblyShared: ambiguous.map(({ source }) => source) }),
    localVolumes: declared.localVolumes.filter(isLocal),
    hostPaths: declared.hostPaths.filter(isLocal),
    ...(bound.length > 0 && { boundFolders: Object.fromEntries(bound) }),
  }
  return { ...rest, data, declaredData: declared }
}

const movesByService = memoize((moves: readonly DataMove[]) =>
  Map.groupBy(
    moves.flatMap((move) => move.services.map((service) => ({ ...move, service }))),
    ({ service }) => service,
  ),
)
const movesOf = (moves: readonly DataMove[], service: string): readonly DataMove[] =>
  movesByService(moves).get(service) ?? []

const isOn = ({ reference }: Copy, { id, hostname }: SwarmNode): boolean =>
  reference === id || reference === hostname

/** A volume that binds a folder is recorded under its name or its path. */
const contains = ({ volume }: Copy, { source, path }: DataSource): boolean =>
  isInFolder(source, volume) || isInFolder(path ?? source, volume)

/** If a move left the data on this node behind, returns where the data is now. */
export function findCurrentCopy(
  moves: readonly DataMove[],
  service: string,
  node: SwarmNode,
  data: DataSource,
): Copy | null {
  const isThisCopy = (copy: Copy): boolean => isOn(copy, node) && contains(copy, data)
  return movesOf(moves, service).reduce<Copy | null>((current, { source, target }) => {
    if (isThisCopy(target)) return null
    const continues = source.volume === current?.volume && source.reference === current.reference
    return continues || isThisCopy(source) ? target : current
  }, null)
}

/** The service's moves and restores after a time on the manager's clock. */
export const movesSince = (
  time: string,
  { name }: Service,
  { dataFacts = noDataFacts, clockAhead = 0 }: DataContext,
) => movesOf(dataFacts.moves, name).filter(({ at }) => Date.parse(at) + clockAhead * 1000 > Date.parse(time))

/** Finds the tasks that mount a copy that a move left behind. */
export function findTasksOnOldCopies(
  service: Service,
  tasks: readonly Task[],
  context: DataContext,
): WithoutData[] {
  if (service.mode.kind !== 'replicated') return []
  // A service that was removed and created again may be meant to start over.
  const moves = movesSince(service.createdAt, service, context)
  if (moves.length === 0) return []
  const { nodes } = context
  const running = tasks.filter(({ phase }) => phase === 'running')
  return running.flatMap((task) => {
    const node = nodes.get(task.nodeId ?? '')
    const stale = listLocalSources(service.data).flatMap((data) => {
      const { source } = data
      const copy = node && findCurrentCopy(moves, service.name, node, data)
      const dataNode =
        copy &&
        nodes.get(
          currentNodeId(
            [...nodes.values()].find((each) => isOn(copy, each))?.id ?? copy.reference,
            context.dataFacts,
          ),
        )
      if (!copy || !dataNode) return []
      const movedTo = contains(copy, data) ? source : copy.volume
      // Another replica has the current data.
      const isInUse = movedTo === source && running.some(({ nodeId }) => nodeId === dataNode.id)
      return isInUse ? [] : { source, movedTo, node: dataNode.id }
    })
    const [first] = stale
    if (first === undefined) return []
    return {
      task: task.id,
      node: first.node,
      empty: false,
      sources: stale.map(({ source }) => source),
      movedTo: stale.map(({ movedTo }) => movedTo),
    }
  })
}

/** Whether a backup of the data on `node` was restored on the node `to`, after the service last used that data. */
export const wasRestored = (
  service: Service,
  data: DataSource,
  { node, usedAt, to }: Readonly<Record<'node' | 'usedAt' | 'to', string>>,
  context: DataContext,
): boolean =>
  movesSince(usedAt, service, context).some(
    ({ target, restoredOn, downNodes }) =>
      contains(target, data) && (restoredOn === to || downNodes?.includes(node)),
  )
