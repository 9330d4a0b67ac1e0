// Ends work that keeps services stopped as soon as a node that it needs is lost, so that they can run again.
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from './acceptedAction.ts'
import type { ActionTools } from './actionTools.ts'
import type { StepProgress } from './steps.ts'

const POLL_INTERVAL_MS = 2000
const PING_TIMEOUT_MS = 10_000
const UNREACHABLE_TIMEOUT_MS = 30_000

interface WatchedNode {
  readonly id: string
  readonly hostname: string
}

/**
 * Runs `work`, which may take any time. Throws AppError `link.lost` if a node does not respond, and either Swarm
 * lists it as down or 30 seconds have passed. The time counts only while the cluster responds, because the services
 * could not be restarted otherwise.
 */
export async function* whileNodesRespond<T>(
  nodes: readonly WatchedNode[],
  tools: Pick<ActionTools, 'nodeHost'>,
  steps: Pick<StepTools, 'state'>,
  signal: AbortSignal,
  work: (signal: AbortSignal) => AsyncGenerator<StepProgress, T>,
): AsyncGenerator<StepProgress, T> {
  const lost = new AbortController()
  const finished = new AbortController()
  for (const node of nodes)
    watchNode(node, tools, steps, finished.signal).catch((error: unknown) => lost.abort(error))
  try {
    const result = yield* work(AbortSignal.any([signal, lost.signal]))
    lost.signal.throwIfAborted()
    return result
  } catch (error) {
    lost.signal.throwIfAborted()
    throw error
  } finally {
    finished.abort()
  }
}

async function watchNode(
  { id, hostname }: WatchedNode,
  tools: Pick<ActionTools, 'nodeHost'>,
  steps: Pick<StepTools, 'state'>,
  signal: AbortSignal,
): Promise<void> {
  let silentSince: number | null = null
  for (await pause(POLL_INTERVAL_MS, signal); !signal.aborted; await pause(POLL_INTERVAL_MS, signal)) {
    const startedAt = performance.now()
    const deadline = withTimeout(signal, PING_TIMEOUT_MS)
    const responds = await tools
      .nodeHost(id, deadline)
      .then((host) => host.engine(deadline))
      .then(
        () => true,
        () => false,
      )
    const { link, problem, nodes } = steps.state()
    silentSince =
      responds || link.state !== 'connected' || problem !== null ? null : (silentSince ?? startedAt)
    if (silentSince === null) continue
    const isDown = (nodes.get(id)?.state ?? 'down') === 'down'
    if (isDown || performance.now() - silentSince >= UNREACHABLE_TIMEOUT_MS)
      throw new AppError('link.lost', `${hostname} is ${isDown ? 'down' : 'not responding'}.`, {
        hint: 'Check the node and its connection, then try again.',
      })
  }
}
