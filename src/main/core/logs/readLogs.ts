// Reads the logs of services or a task: first the history in time order, then optionally the live lines.
import type { LogQuery } from '#shared/contract/logs.ts'
import type { LogItem } from '#shared/model/containers/logLine.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '../docker/engine.ts'
import { LogFollower, type EngineProvider } from './logFollower.ts'
import { readHistory, type LogEvent } from './readHistory.ts'
import { findTarget, isReachable, readLogContext, type LogContext } from './logContext.ts'
import { LineDeduplicator } from './lineDeduplicator.ts'
import { parseSince } from './parseSince.ts'
import { getDefaultDriver, findLogDriverProblem, type LogDriverProblem } from './logDrivers.ts'
import { readManagerTime } from '../state/read/readManagerClock.ts'
import { hasEnded } from '../state/taskPhase.ts'

/**
 * Timeouts for connecting directly to a node. After a timeout, the node's logs are read through the manager.
 * - `TARGET_NODE_TIMEOUT_MS` applies when the user views one node's logs.
 * - `NODE_TIMEOUT_MS` applies when Swarmdeck connects to all nodes that have tasks.
 */
const TARGET_NODE_TIMEOUT_MS = 8_000
const NODE_TIMEOUT_MS = 2_000
/** Larger batches would block the UI. */
const BATCH_LINES = 500
/** Requests for more lines than this go directly to each node. For fewer lines, the manager is just as fast. */
const DIRECT_READ_THRESHOLD_LINES = 5_000

/**
 * Streams the logs of the query's target, using GET /services/ID/logs and /tasks/ID/logs. Also yields notes
 * that tell the user about missing lines. If the consumer is slow, reading pauses, so no lines are dropped.
 *
 * If `follow` is false, the stream ends after the history. If it is true, the stream then yields a `live`
 * item, followed by new lines. It ends when the target task finishes, or when the target service, stack or
 * node is removed.
 * @param getEngine called again after a lost connection, so that live logs resume after a reconnect
 * @param getNodeEngine connects directly to a node. It is used if the query is for one node or for many
 * lines. If the direct connection fails, the logs are read through the manager.
 * @throws AppError `engine.notFound` if the target does not exist, or `link.lost` if the connection drops
 * while the history is being read
 */
export async function* readLogs(
  getEngine: EngineProvider,
  query: Pick<LogQuery, 'target' | 'follow' | 'tail' | 'since'>,
  signal: AbortSignal,
  getNodeEngine?: (nodeId: string, signal: AbortSignal) => Promise<Engine>,
): AsyncGenerator<LogItem, void, undefined> {
  let seq = 0
  const toItems = function* (event: LogEvent): Generator<LogItem, void, undefined> {
    if (typeof event === 'string') {
      yield { kind: 'note', at: new Date().toISOString(), text: event }
    } else if ('failure' in event) {
      yield { kind: 'note', at: new Date().toISOString(), text: event.failure, isFailure: true }
    } else if ('tasks' in event) {
      yield { kind: 'tasks', tasks: [...event.tasks] }
    } else {
      // When viewing one node, drop the lines from other nodes.
      const node = query.target.kind === 'node' ? query.target.id : null
      const lines = node === null ? event : event.filter((line) => line.nodeId === node)
      for (let from = 0; from < lines.length; from += BATCH_LINES) {
        const batch = lines.slice(from, from + BATCH_LINES)
        yield { kind: 'lines', lines: batch.map((line) => ({ seq: seq++, ...line })) }
      }
    }
  }
  const since = query.since === undefined ? null : parseSince(query.since, Date.now())
  try {
    const engine = await getEngine(signal)
    const target = await findTarget(engine, query.target, signal)
    const getTargetEngine: EngineProvider | null =
      target.kind === 'node' && getNodeEngine
        ? (connectSignal) => getNodeEngine(target.id, connectSignal)
        : null
    const deadline = withTimeout(signal, TARGET_NODE_TIMEOUT_MS)
    const [baseContext, now, targetEngine] = await Promise.all([
      readLogContext(engine, target, signal),
      query.follow ? readManagerTime(engine, signal) : 0,
      getTargetEngine?.(deadline).catch(() => null) ?? null,
    ])
    const readsFromNodes =
      target.kind !== 'node' && (query.tail === 'all' || query.tail > DIRECT_READ_THRESHOLD_LINES)
    const context: LogContext = {
      ...baseContext,
      nodeEngines:
        target.kind === 'node'
          ? new Map(targetEngine === null ? [] : [[target.id, targetEngine]])
          : await connectToNodes(readsFromNodes ? baseContext : null, getNodeEngine, signal),
      getTargetEngine,
    }
    const seen = new LineDeduplicator(since === null ? null : new Date(Number(since) * 1000).toISOString())
    const request = { tail: query.tail, since }
    yield* toItems({ tasks: context.tasks })
    for await (const event of readHistory(engine, context, request, seen, signal)) yield* toItems(event)
    for (const each of await findUnreadableServices(engine, context, seq === 0, signal))
      yield { kind: 'unreadable', ...each }
    const isTaskFinished =
      target.kind === 'task' &&
      context.tasks.every((task) => hasEnded(task.phase)) &&
      context.tasks.length > 0
    if (!query.follow || isTaskFinished) return
    yield { kind: 'live' }
    const follower = new LogFollower(
      getEngine,
      target,
      seen,
      context,
      now,
      targetEngine === null ? null : getTargetEngine,
    )
    for await (const event of follower.events(signal)) yield* toItems(event)
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

/** Connects to the nodes that have tasks, skipping nodes that do not respond in time. */
async function connectToNodes(
  context: LogContext | null,
  getNodeEngine: ((nodeId: string, signal: AbortSignal) => Promise<Engine>) | undefined,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Engine>> {
  const engines = new Map<string, Engine>()
  if (context === null || getNodeEngine === undefined) return engines
  const deadline = withTimeout(signal, NODE_TIMEOUT_MS)
  const nodes = new Set(context.tasks.filter((task) => isReachable(context, task)).map((task) => task.nodeId))
  await Promise.all(
    [...nodes].map(async (id) => {
      const engine = id === null ? null : await getNodeEngine(id, deadline).catch(() => null)
      if (id !== null && engine !== null) engines.set(id, engine)
    }),
  )
  return engines
}

/**
 * Finds the services whose log driver prevents Docker from reading their logs.
 * @param isEmpty true if no lines were read, in which case the default log driver is checked too
 */
async function findUnreadableServices(
  engine: Engine,
  context: LogContext,
  isEmpty: boolean,
  signal: AbortSignal,
): Promise<(LogDriverProblem & { readonly serviceId: string })[]> {
  const needsDefault = isEmpty && context.services.some((service) => service.driver === null)
  const fallbackDriver = needsDefault ? await getDefaultDriver(engine, context, signal) : null
  return context.services.flatMap((service) => {
    const driver = service.driver ?? fallbackDriver
    if (driver === null) return []
    const tasks = context.tasks.filter((task) => task.serviceId === service.id)
    const taskNodeIds = new Set(tasks.map((task) => task.nodeId))
    const nodes = [...context.nodes.values()].filter((node) => taskNodeIds.has(node.id))
    const explanation = findLogDriverProblem(driver, service, nodes)
    return explanation === null ? [] : { ...explanation, serviceId: service.id }
  })
}
