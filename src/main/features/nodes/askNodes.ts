// Runs the same query against Docker on every node, a few nodes at a time, and yields partial results.
import { AppError, type AppErrorData } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeReading } from '../../../shared/model/volume.ts'
import { pause } from '../../../shared/util/pause.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { Slots } from '../../core/jobs/slots.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { findShareHang } from '../../core/state/health/shareMounts.ts'

const together = 8
/** Consumers rebuild their result on every yield, so the next yield waits this many times as long as that took. */
const rests = 5
/** A hung share blocks Docker. The node's shares are checked this long before the timeout, so that the error can name it. */
const SHARE_CHECK_LEAD_MS = 10_000

export interface NodeQuestion<T> {
  readonly nodes: readonly SwarmNode[]
  readonly tools: Pick<ActionTools, 'nodeHost'>
  /** Used in error messages, for example `the volumes`. */
  readonly what: string
  /** Applies to each node separately. */
  readonly patienceMs: number
  readonly ask: (engine: Engine, node: SwarmNode, signal: AbortSignal) => Promise<T>
}

export interface NodeAnswers<T> {
  /** Sorted by hostname. */
  readonly readings: readonly NodeReading[]
  readonly found: ReadonlyArray<{ readonly node: SwarmNode; readonly answer: T }>
  readonly ended: boolean
}

/**
 * Yields immediately, then as nodes respond, until all have responded or `signal` aborts. A node's failure is
 * reported in `readings` instead of thrown.
 */
export async function* askNodes<T>(
  { nodes: asked, tools, what, patienceMs, ask }: NodeQuestion<T>,
  signal: AbortSignal,
): AsyncGenerator<NodeAnswers<T>> {
  const nodes = asked.toSorted((a, b) => a.hostname.localeCompare(b.hostname))
  const readings = new Map<string, NodeReading>(
    nodes.map(({ id, hostname }) => [id, { nodeId: id, hostname, state: 'waiting', error: null }]),
  )
  const found = new Map<string, { readonly node: SwarmNode; readonly answer: T }>()
  const gone = new AbortController()
  const until = AbortSignal.any([signal, gone.signal])
  const slots = new Slots(together)
  let changed = (): void => {}
  let left = nodes.length
  const answerOf = async (node: SwarmNode): Promise<T> => {
    const release = await slots.take(until)
    const limit = AbortSignal.any([until, AbortSignal.timeout(patienceMs)])
    const answered = new AbortController()
    let shareHang: Promise<AppError | null> | null = null
    try {
      const host = await tools.nodeHost(node.id, limit)
      const engine = await host.engine(limit)
      const waiting = AbortSignal.any([until, answered.signal])
      shareHang = pause(Math.max(patienceMs / 3, patienceMs - SHARE_CHECK_LEAD_MS), waiting).then(() =>
        waiting.aborted ? null : findShareHang(host, node.hostname, waiting),
      )
      return await ask(engine, node, limit)
    } catch (error) {
      if (until.aborted || !limit.aborted) throw error
      throw (
        (await shareHang) ??
        new AppError('timeout', `The node did not respond within ${patienceMs / 1000} s.`, { cause: error })
      )
    } finally {
      answered.abort()
      release()
    }
  }
  const one = async (node: SwarmNode): Promise<void> => {
    const { id, hostname } = node
    let error: AppErrorData | null = null
    try {
      found.set(id, { node, answer: await answerOf(node) })
    } catch (thrown) {
      error = toAppError(thrown, `${what} of ${hostname}`).toData()
    }
    readings.set(id, { nodeId: id, hostname, state: error === null ? 'read' : 'failed', error })
    left -= 1
    changed()
  }
  try {
    const all = Promise.all(nodes.map(one))
    for (;;) {
      const next = new Promise<void>((resolve) => {
        changed = resolve
        signal.addEventListener('abort', () => resolve(), { once: true })
      })
      const ended = left === 0
      const told = performance.now()
      yield {
        readings: nodes.flatMap(({ id }) => readings.get(id) ?? []),
        found: nodes.flatMap(({ id }) => found.get(id) ?? []),
        ended,
      }
      if (ended || signal.aborted) return
      await Promise.all([next, Promise.race([all, pause(rests * (performance.now() - told), until)])])
    }
  } finally {
    gone.abort()
  }
}
