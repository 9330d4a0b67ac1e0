// Runs the same query against Docker on every node, a few nodes at a time, and yields partial results.
import { AppError, type AppErrorData } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { findShareHang } from '#core/state/health/shareMounts.ts'

const MAX_CONCURRENT_NODES = 8
/**
 * Throttles partial results. If the caller takes 40 ms to process a result, the next one is delayed by 200 ms.
 */
const YIELD_PAUSE_FACTOR = 5
/** Each partial result lists all nodes, so one result per node would take quadratic time. */
const MIN_YIELD_PAUSE_MS = 100
/**
 * Check a node's network shares this long before its query times out. A hung share can block Docker, and the
 * timeout error should name that cause.
 */
const SHARE_CHECK_LEAD_MS = 10_000

export interface NodeQuery<T> {
  readonly nodes: readonly SwarmNode[]
  readonly tools: Pick<ActionTools, 'nodeHost'>
  /** Describes the queried data in error messages, for example `the volumes`. */
  readonly subject: string
  /** Applies to each node separately. */
  readonly timeoutMs: number
  /** A request that runs at the same time. The first result waits for it, and its error is thrown. */
  readonly alongside?: Promise<unknown>
  readonly query: (engine: Engine, node: SwarmNode, signal: AbortSignal) => Promise<T>
}

export interface NodeQueryResults<T> {
  /** The status of the query on each node, sorted by hostname. */
  readonly readings: readonly NodeReadStatus[]
  readonly found: ReadonlyArray<{ readonly node: SwarmNode; readonly answer: T }>
  readonly ended: boolean
}

/**
 * Yields an initial result immediately, and an updated result as nodes respond. Stops when all nodes have
 * responded or `signal` aborts. If a node fails, its error is reported in `readings` instead of thrown.
 */
export async function* queryNodes<T>(
  { nodes: unsortedNodes, tools, subject, timeoutMs, alongside, query }: NodeQuery<T>,
  signal: AbortSignal,
): AsyncGenerator<NodeQueryResults<T>> {
  const nodes = unsortedNodes.toSorted((a, b) => a.hostname.localeCompare(b.hostname))
  const readings = new Map<string, NodeReadStatus>(
    nodes.map(({ id, hostname }) => [id, { nodeId: id, hostname, state: 'waiting', error: null }]),
  )
  const found = new Map<string, { readonly node: SwarmNode; readonly answer: T }>()
  const controller = new AbortController()
  const stopSignal = AbortSignal.any([signal, controller.signal])
  const slots = new Semaphore(MAX_CONCURRENT_NODES)
  let notifyChange = (): void => {}
  let remaining = nodes.length
  const queryNode = async (node: SwarmNode): Promise<T> => {
    const release = await slots.acquire(stopSignal)
    const timeoutSignal = withTimeout(stopSignal, timeoutMs)
    const finished = new AbortController()
    let shareHang: Promise<AppError | null> | null = null
    try {
      const host = await tools.nodeHost(node.id, timeoutSignal)
      const engine = await host.engine(timeoutSignal)
      const waiting = AbortSignal.any([stopSignal, finished.signal])
      shareHang = pause(Math.max(timeoutMs / 3, timeoutMs - SHARE_CHECK_LEAD_MS), waiting).then(() =>
        waiting.aborted ? null : findShareHang(host, node.hostname, waiting),
      )
      return await query(engine, node, timeoutSignal)
    } catch (error) {
      if (stopSignal.aborted || !timeoutSignal.aborted) throw error
      throw (
        (await shareHang) ??
        new AppError('timeout', `The node did not respond within ${timeoutMs / 1000} s.`, { cause: error })
      )
    } finally {
      finished.abort()
      release()
    }
  }
  const queryAndRecord = async (node: SwarmNode): Promise<void> => {
    const { id, hostname } = node
    let error: AppErrorData | null = null
    try {
      found.set(id, { node, answer: await queryNode(node) })
    } catch (thrown) {
      error = toAppError(thrown, `${subject} of ${hostname}`).toData()
    }
    readings.set(id, { nodeId: id, hostname, state: error === null ? 'read' : 'failed', error })
    remaining -= 1
    notifyChange()
  }
  try {
    const all = Promise.all(nodes.map(queryAndRecord))
    if (alongside) await alongside
    for (;;) {
      const next = new Promise<void>((resolve) => {
        notifyChange = resolve
        stopSignal.addEventListener('abort', () => resolve(), { once: true })
      })
      const ended = remaining === 0
      const yieldedAt = performance.now()
      yield {
        readings: nodes.flatMap(({ id }) => readings.get(id) ?? []),
        found: nodes.flatMap(({ id }) => found.get(id) ?? []),
        ended,
      }
      if (ended || signal.aborted) return
      const pauseMs = Math.max(MIN_YIELD_PAUSE_MS, YIELD_PAUSE_FACTOR * (performance.now() - yieldedAt))
      await Promise.all([next, Promise.race([all, pause(pauseMs, stopSignal)])])
    }
  } finally {
    controller.abort()
  }
}
