// Checks whether Swarmdeck can connect directly to Docker on a node. Some requests, such as leaving the
// swarm, cannot be sent through a manager.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

/** `address` is for display, for example `root@10.0.0.13`. */
export type NodeReachability =
  | { readonly kind: 'reached'; readonly address: string }
  | { readonly kind: 'failed'; readonly error: AppError }

/** Docker does not report its node ID while its local swarm state is one of these. */
const statesWithoutNodeId: ReadonlySet<unknown> = new Set(['locked', 'error', 'pending'])

/**
 * Whether a connection error shows that the node's address now belongs to another node, or to a server
 * outside any swarm.
 */
export const isDifferentNode = ({ code, details }: AppError): boolean =>
  code === 'nodeLink.otherMachine' &&
  (details?.['nodeId'] !== '' || !statesWithoutNodeId.has(details['state']))

const CONNECT_TIMEOUT_MS = 8000
/**
 * The timeout for a node that the managers report as down. It is short because the node is probably offline,
 * and a node that is online responds quickly.
 */
const DOWN_NODE_TIMEOUT_MS = 4000
const RETRY_DELAY_MS = 500

/** Connection failures are returned instead of thrown. */
export async function checkReachability(
  tools: Pick<ActionTools, 'nodeHost'>,
  nodeId: string,
  signal: AbortSignal,
  timeoutMs = CONNECT_TIMEOUT_MS,
): Promise<NodeReachability> {
  const timeoutSignal = withTimeout(signal, timeoutMs)
  for (;;) {
    try {
      const host = await tools.nodeHost(nodeId, timeoutSignal)
      await host.engine(timeoutSignal)
      return { kind: 'reached', address: host.address }
    } catch (error) {
      if (signal.aborted) throw error
      if (timeoutSignal.aborted) {
        return { kind: 'failed', error: new AppError('timeout', 'The connection to the node timed out.') }
      }
      if (!(error instanceof AppError)) throw error
      // Retry if the node is not found: a new node appears in the cached cluster state only after a short
      // delay.
      if (!isNotFound(error)) return { kind: 'failed', error }
      await pause(RETRY_DELAY_MS, timeoutSignal)
    }
  }
}

/**
 * Like `checkReachability`, but also verifies the ID of a node that is reported as down. Another server may
 * have taken over its address, and Swarmdeck must not force that server to leave its swarm.
 */
export async function checkReachabilityForLeave(
  tools: Pick<ActionTools, 'nodeHost'>,
  { id, state }: Pick<SwarmNode, 'id' | 'state'>,
  signal: AbortSignal,
): Promise<NodeReachability> {
  if (state !== 'down') return checkReachability(tools, id, signal)
  const nodeHost: ActionTools['nodeHost'] = async (nodeId, timeoutSignal) => {
    const host = await tools.nodeHost(nodeId, timeoutSignal)
    const membership = await readMembership(await host.engine(timeoutSignal), timeoutSignal)
    if (membership.nodeId === nodeId) return host
    throw new AppError('nodeLink.otherMachine', `${host.address} did not identify itself as this node.`, {
      details: { nodeId: membership.nodeId ?? '', state: membership.state },
    })
  }
  return checkReachability({ nodeHost }, id, signal, DOWN_NODE_TIMEOUT_MS)
}
