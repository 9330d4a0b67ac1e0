// Tracks the nodes on which each replica has written local data. Docker keeps only a few tasks, so the history is
// saved, and each evaluation continues it.
import { z } from 'zod'
import { essentialLocalData, type Service, type WithoutData } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isConfigFile } from '#shared/storage/classifyMount.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { isPinned, ownConstraints } from '#shared/swarm/dataPin.ts'
import { currentNodeId, isLocalPath, listLocalSources, wasRestored, type DataContext } from './dataFacts.ts'
import { hasFailedAtStart, neverStarted } from './restarts.ts'

const dataCopy = z.object({
  node: z.string(),
  hostname: z.string(),
  /** Volume names and host paths. */
  sources: z.array(z.string()),
  /** The host paths that a node has reported as local. The reports themselves are not saved. */
  localPaths: z.array(z.string()),
  firstTask: z.string(),
  /** When the newest task on this node was created. */
  usedAt: z.string(),
})
type DataCopy = z.infer<typeof dataCopy>

const replicaHistory = z.object({
  slot: z.number().nullable(),
  /** The newest task that has started. */
  current: z.object({ task: z.string(), node: z.string(), createdAt: z.string() }),
  /** In order of first use. */
  copies: z.array(dataCopy),
})
type ReplicaHistory = z.infer<typeof replicaHistory>

export const dataHistory = z.object({ serviceId: z.string(), replicas: z.array(replicaHistory) })
export type DataHistory = z.infer<typeof dataHistory>

export const hasLeftCopies = ({ replicas }: DataHistory): boolean =>
  replicas.some(({ current, copies }) => copies.some(({ node }) => node !== current.node))

const listWrittenSources = ({ data, declaredData = data }: Service) =>
  listLocalSources(declaredData).filter(({ source }) => essentialLocalData(declaredData).includes(source))

const STARTED_STATES = new Set(['starting', 'running', 'complete', 'shutdown', 'failed', 'orphaned'])
const hasStarted = (task: Task): boolean =>
  STARTED_STATES.has(task.state) && task.containerId !== null && !neverStarted(task)

/**
 * Adds the new tasks to the saved history. Returns null if the service writes no local data.
 * @param tasks the service's full task history
 */
export function continueHistory(
  service: Service,
  tasks: readonly Task[],
  context: DataContext,
): DataHistory | null {
  const { mode } = service
  if (mode.kind !== 'replicated' || service.data.written.length === 0) return null
  if (listWrittenSources(service).length === 0) return null
  const bySlot = new Map(readSaved(service, context).map((each) => [each.slot, each]))
  const failedIds = new Set(tasks.filter(hasFailedAtStart).map(({ id }) => id))
  for (const replica of bySlot.values())
    replica.copies = replica.copies.filter(({ firstTask }) => !failedIds.has(firstTask))
  // Scaling to 0 deletes the newest tasks, so the remaining ones would mislead.
  const started = mode.replicas === 0 ? [] : tasks.filter(hasStarted)
  for (const task of started.sort((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt))) {
    const replica = bySlot.get(task.slot)
    const isNew = !replica || Date.parse(task.createdAt) > Date.parse(replica.current.createdAt)
    if (isNew) bySlot.set(task.slot, addTask(replica, task, service, context))
  }
  // After a failed start-first update, an older task is the one that runs.
  for (const { id, slot, nodeId } of started.filter(({ phase }) => phase === 'running')) {
    const replica = bySlot.get(slot)
    if (replica && nodeId) replica.current = { ...replica.current, task: id, node: nodeId }
  }
  const wanted = new Set(
    tasks.flatMap(({ slot, desiredState }) => (['ready', 'running'].includes(desiredState) ? [slot] : [])),
  )
  const isScaledAway = ({ slot }: ReplicaHistory): boolean =>
    mode.replicas > 0 && wanted.size >= mode.replicas && !wanted.has(slot)
  const replicas = [...bySlot.values()].filter((each) => !isScaledAway(each))
  const inUse = new Set(replicas.map(({ current }) => current.node))
  return {
    serviceId: service.id,
    replicas: replicas.map((each) =>
      applyFacts(applyDecision(each, service.constraints, service, context), inUse, service, context),
    ),
  }
}

/** Returns a copy that the caller may change. */
function readSaved({ id, name }: Service, { dataFacts, nodes }: DataContext): ReplicaHistory[] {
  const saved = dataFacts?.histories?.get(name)
  // Removing and recreating a service is no decision about data that it had left.
  if (saved === undefined || (saved.serviceId !== id && !hasLeftCopies(saved))) return []
  return saved.replicas.map(({ slot, current, copies }) => ({
    slot,
    current: { ...current, node: currentNodeId(current.node, dataFacts) },
    copies: copies
      .map((copy) => ({ ...copy, node: currentNodeId(copy.node, dataFacts) }))
      .filter(({ node }, index, all) => all.findIndex((each) => each.node === node) === index)
      .filter(({ node }) => saved.serviceId === id || nodes.has(node)),
  }))
}

function addTask(
  replica: ReplicaHistory | undefined,
  task: Task,
  service: Service,
  context: DataContext,
): ReplicaHistory {
  const node = currentNodeId(task.nodeId ?? '', context.dataFacts)
  const copies = new Map(replica?.copies.map((copy) => [copy.node, copy]))
  const known = copies.get(node)
  if (!hasFailedAtStart(task))
    copies.set(node, {
      node,
      localPaths: [],
      firstTask: task.id,
      ...known,
      hostname: context.nodes.get(node)?.hostname ?? node,
      sources: [...new Set([...(known?.sources ?? []), ...(task.storage?.sources ?? [])])],
      usedAt: task.createdAt,
    })
  const current = { task: task.id, node, createdAt: task.createdAt }
  const next = { slot: task.slot, current, copies: [...copies.values()] }
  return applyDecision(next, task.storage?.constraints ?? [], service, context)
}

/** Forgets the copies that a pin rules out. A pin counts only once the replica has started on its node. */
function applyDecision(
  replica: ReplicaHistory,
  constraints: readonly string[],
  { mode }: Service,
  { nodes }: DataContext,
): ReplicaHistory {
  const { current, copies } = replica
  const own = ownConstraints(constraints)
  const node = nodes.get(current.node)
  if (copies.every((copy) => copy.node === current.node) || !node || !meetsConstraints(node, own))
    return replica
  // Several replicas cannot be pinned to one node, so any constraint counts.
  if (!(mode.kind === 'replicated' && mode.replicas > 1) && !isPinned(own, nodes)) return replica
  // Only the ID and hostname of a removed node are known.
  const isAllowed = ({ node: id, hostname }: DataCopy): boolean =>
    meetsConstraints(nodes.get(id) ?? { ...node, id, hostname }, own)
  return { ...replica, copies: copies.filter(isAllowed) }
}

/** Forgets the data that the service no longer writes, or that it has not really left. */
function applyFacts(
  replica: ReplicaHistory,
  nodesInUse: ReadonlySet<string>,
  service: Service,
  context: DataContext,
): ReplicaHistory {
  const { node } = replica.current
  const copies = replica.copies.map((copy) => {
    const used = listWrittenSources(service).filter(({ source }) => copy.sources.includes(source))
    const isLocal = (path: string): boolean | null => {
      const [old, current] = [copy.node, node].map((id) => context.dataFacts?.hostPaths.get(id)?.get(path))
      if (old === undefined && copy.localPaths.includes(path)) return true
      return isConfigFile(old ?? current) ? false : isLocalPath(path, [copy.node, node], context)
    }
    const kept = used.filter(
      (data) =>
        copy.node === node ||
        // A template such as {{.Task.Slot}} gives each replica its own volume.
        ((!nodesInUse.has(copy.node) || data.source.includes('{{')) &&
          (data.path === null || isLocal(data.path) !== false) &&
          !wasRestored(service, data, { ...copy, to: node }, context)),
    )
    return {
      ...copy,
      sources: kept.map(({ source }) => source),
      localPaths: kept.flatMap(({ path }) => (path !== null && isLocal(path) === true ? path : [])),
    }
  })
  return { ...replica, copies: copies.filter((copy) => copy.node === node || copy.sources.length > 0) }
}

/** Lists each node on which a replica has left data, starting with the node that it used first. */
export function findLeftData(service: Service, tasks: readonly Task[], context: DataContext): WithoutData[] {
  return (continueHistory(service, tasks, context)?.replicas ?? []).flatMap(({ current, copies }) =>
    copies.flatMap(({ node, hostname, localPaths, sources: all }, index) => {
      if (node === current.node) return []
      const sources = listWrittenSources(service).flatMap(({ source, path }) =>
        all.includes(source) && (path === null || localPaths.includes(path)) ? source : [],
      )
      const empty = !copies.slice(0, index).some((copy) => copy.node === current.node)
      const { task, node: runsOn } = current
      return sources.length === 0 ? [] : { task, node, hostname, runsOn, empty, sources }
    }),
  )
}

/** Removes a volume from the copies that the service has left on a node. */
export const withoutSource = (history: DataHistory, node: string, source: string): DataHistory => ({
  ...history,
  replicas: history.replicas.map((replica) => ({
    ...replica,
    copies: replica.copies.map((copy) =>
      copy.node === node ? { ...copy, sources: copy.sources.filter((each) => each !== source) } : copy,
    ),
  })),
})
