// Whether a node's own engine can be reached, to tell it something that no manager can.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { readStanding } from '../../core/docker/membership.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { pause } from '../../../shared/util/pause.ts'

/** `address` as in `root@10.0.0.13`, for people. */
export type Reach =
  | { readonly kind: 'reached'; readonly address: string }
  | { readonly kind: 'failed'; readonly error: AppError }

/** Engines that do not say which node they are. */
const silent: ReadonlySet<unknown> = new Set(['locked', 'error', 'pending'])

/** Whether the error of a link says that another node answers there, or a machine that is in no swarm. */
export const isAnother = ({ code, details }: AppError): boolean =>
  code === 'nodeLink.otherMachine' && (details?.['nodeId'] !== '' || !silent.has(details['state']))

const patienceMs = 8000
/** A node that is down is most often dead; one that is only cut off from the managers answers at once. */
const downPatienceMs = 4000
const againMs = 500

/** Tries the link to the node; a failure is an answer. @param forMs how long, milliseconds */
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
        return { kind: 'failed', error: new AppError('timeout', 'The link to it did not answer in time.') }
      }
      if (!(error instanceof AppError)) throw error
      // Links know the nodes from the live picture, where one that has just joined is a moment late.
      if (error.code !== 'engine.notFound') return { kind: 'failed', error }
      await pause(againMs, limit)
    }
  }
}

/**
 * The same for a node that is to leave. One that is down for the managers may run all the same, where only its way to them is
 * blocked: it has to say itself which node it is, because it will leave by force.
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
    throw new AppError('nodeLink.otherMachine', `${host.address} does not say that it is this node.`, {
      details: { nodeId: standing.nodeId ?? '', state: standing.state },
    })
  }
  return reachOf({ nodeHost }, id, signal, downPatienceMs)
}
