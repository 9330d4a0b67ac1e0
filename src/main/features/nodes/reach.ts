// Checks whether Docker on a node is directly reachable, for requests that a manager cannot forward.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { readStanding } from '../../core/docker/membership.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { pause } from '../../../shared/util/pause.ts'

/** `address` is for display, for example `root@10.0.0.13`. */
export type Reach =
  | { readonly kind: 'reached'; readonly address: string }
  | { readonly kind: 'failed'; readonly error: AppError }

/** Docker does not report its node id in these states. */
const silent: ReadonlySet<unknown> = new Set(['locked', 'error', 'pending'])

/** Whether the address now belongs to another node, or to a server that is not in a swarm. */
export const isAnother = ({ code, details }: AppError): boolean =>
  code === 'nodeLink.otherMachine' && (details?.['nodeId'] !== '' || !silent.has(details['state']))

const patienceMs = 8000
/** A down node is usually offline. If it is only isolated from the managers, it responds immediately. */
const downPatienceMs = 4000
const againMs = 500

/** Connection failures are returned instead of thrown. */
export async function reachOf(
  tools: Pick<ActionTools, 'nodeHost'>,
  nodeId: string,
  signal: AbortSignal,
  forMs = patienceMs,
): Promise<Reach> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(forMs)])
  for (;;) {
    try {
      const host = await tools.nodeHost(nodeId, limit)
      await host.engine(limit)
      return { kind: 'reached', address: host.address }
    } catch (error) {
      if (signal.aborted) throw error
      if (limit.aborted) {
        return { kind: 'failed', error: new AppError('timeout', 'The connection to the node timed out.') }
      }
      if (!(error instanceof AppError)) throw error
      // Node connections use the cached cluster state, in which a new node appears after a short delay.
      if (error.code !== 'engine.notFound') return { kind: 'failed', error }
      await pause(againMs, limit)
    }
  }
}

/**
 * A node that the managers report as down may still be running, with only its route to them blocked. It will be
 * forced to leave, so it must first confirm its node id.
 */
export async function reachToLeave(
  tools: Pick<ActionTools, 'nodeHost'>,
  { id, state }: Pick<SwarmNode, 'id' | 'state'>,
  signal: AbortSignal,
): Promise<Reach> {
  if (state !== 'down') return reachOf(tools, id, signal)
  const nodeHost: ActionTools['nodeHost'] = async (nodeId, limit) => {
    const host = await tools.nodeHost(nodeId, limit)
    const standing = await readStanding(await host.engine(limit), limit)
    if (standing.nodeId === nodeId) return host
    throw new AppError('nodeLink.otherMachine', `${host.address} did not identify itself as this node.`, {
      details: { nodeId: standing.nodeId ?? '', state: standing.state },
    })
  }
  return reachOf({ nodeHost }, id, signal, downPatienceMs)
}
