// Reads a network's details: its services from the manager, and its containers from each reachable node.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { NetworkDetails } from '#shared/model/swarm/network.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '../../docker/engine.ts'
import { inspectNetworkById } from '../../docker/api/networks.ts'
import { isNotFound } from '../../docker/notFound.ts'
import type { Host } from '../../hosts/host.ts'
import { isIdPrefix, listNodes } from './nodes.ts'
import { collectFromServices } from './rawServices.ts'
import { normalizeNetwork } from '../records/networkRecord.ts'
import { attachedService, parseNetworkDetails } from '../records/networkDetailsRecord.ts'
import { raceAbort } from '../../ssh/raceAbort.ts'

export type NodeHost = (nodeId: string, signal: AbortSignal) => Promise<Host>

/** Nodes that do not respond within this time are listed in the result's `unread` field. */
const NODE_TIMEOUT_MS = 8_000

/** Returns Docker's verbose inspect output for a network ID or name. Throws AppError `engine.notFound`. */
export async function inspectNetwork(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<unknown> {
  const subject = `network ${reference}`
  const raw = await inspectNetworkById(engine, reference, signal, { verbose: true })
  const { id, name } = normalizeNetwork(raw)
  if (id === reference || name === reference || isIdPrefix(id, reference)) return raw
  throw new AppError('engine.notFound', `There is no ${subject}.`)
}

/** Lists the services that are attached to the network. */
export const listAttachedServices = (
  engine: Engine,
  network: { readonly id: string; readonly name: string },
  signal: AbortSignal,
): Promise<NetworkDetails['services']> =>
  collectFromServices(engine, (raw) => attachedService(network, raw), signal)

/**
 * Inspects the network on the manager and on every ready node, because each node lists only its own
 * containers.
 * @throws AppError `engine.notFound` if the network does not exist
 */
export async function readNetworkDetails(
  engine: Engine,
  reference: string,
  nodeHost: NodeHost,
  signal: AbortSignal,
): Promise<NetworkDetails> {
  const raw = await inspectNetwork(engine, reference, signal)
  const network = normalizeNetwork(raw)
  const { attached: _, ...details } = parseNetworkDetails(raw)
  const [services, nodes] = await Promise.all([
    listAttachedServices(engine, network, signal),
    listNodes(engine, signal),
  ])
  const results = await Promise.all(
    nodes
      .filter(({ state }) => state === 'ready')
      .map(async ({ id: nodeId, hostname }) => {
        const timeoutSignal = withTimeout(signal, NODE_TIMEOUT_MS)
        try {
          const host = await raceAbort(nodeHost(nodeId, timeoutSignal), timeoutSignal)
          const onNode = await inspectNetworkById(
            await raceAbort(host.engine(timeoutSignal), timeoutSignal),
            network.id,
            timeoutSignal,
            { about: `network ${network.name}` },
          )
          const found = parseNetworkDetails(onNode).attached.filter(({ id }) => /^[0-9a-f]{64}$/.test(id))
          return { containers: found.map((each) => ({ ...each, nodeId, hostname })), unread: null }
        } catch (error) {
          // Not an error: an overlay network exists on a node only while a container there uses it.
          if (isNotFound(error)) return { containers: [], unread: null }
          const why = timeoutSignal.aborted
            ? `The node did not respond within ${NODE_TIMEOUT_MS / 1000} s.`
            : errorMessage(error)
          return { containers: [], unread: { nodeId, hostname, why } }
        }
      }),
  )
  signal.throwIfAborted()
  return {
    ...network,
    ...details,
    services: services.sort((a, b) => byName(a.name, b.name)),
    containers: results
      .flatMap(({ containers }) => containers)
      .sort((a, b) => byName(a.hostname, b.hostname) || byName(a.name, b.name)),
    unread: results.flatMap(({ unread }) => unread ?? []),
  }
}
