// Reads a network's details: its services from the manager, and its containers from each reachable node.
import { byName } from '../../../../shared/text/byName.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { NetworkDetails } from '../../../../shared/model/network.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import type { Engine } from '../../docker/engine.ts'
import type { Host } from '../../hosts/host.ts'
import { askJson } from '../../docker/ask.ts'
import { isIdPrefix, listNodes } from './nodes.ts'
import { fromServices } from './rawServices.ts'
import { normalizeNetwork } from '../records/networkRecord.ts'
import { attachedService, networkFacts } from '../records/networkDetailsRecord.ts'

export type NodeHost = (nodeId: string, signal: AbortSignal) => Promise<Host>

/** A node that takes longer is listed under `unread`. */
const patience = 8_000

/** The raw Docker object, by id or name. GET /networks/{id}?verbose=true. Errors: `engine.notFound`. */
export async function inspectNetwork(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<unknown> {
  const about = `network ${reference}`
  const path = `/networks/${encodeURIComponent(reference)}`
  const raw = await askJson(engine, { path, query: { verbose: true }, about }, signal)
  const { id, name } = normalizeNetwork(raw)
  if (id === reference || name === reference || isIdPrefix(id, reference)) return raw
  throw new AppError('engine.notFound', `There is no ${about}.`)
}

/** GET /services. */
export const attachedServices = (
  engine: Engine,
  network: { readonly id: string; readonly name: string },
  signal: AbortSignal,
): Promise<NetworkDetails['services']> => fromServices(engine, (raw) => attachedService(network, raw), signal)

/** GET /networks/{id}, GET /services, and GET /networks/{id} on each node. Errors: `engine.notFound`. */
export async function networkDetails(
  engine: Engine,
  reference: string,
  nodeHost: NodeHost,
  signal: AbortSignal,
): Promise<NetworkDetails> {
  const raw = await inspectNetwork(engine, reference, signal)
  const network = normalizeNetwork(raw)
  const { attached: _, ...facts } = networkFacts(raw)
  const [services, nodes] = await Promise.all([
    attachedServices(engine, network, signal),
    listNodes(engine, signal),
  ])
  const seen = await Promise.all(
    nodes
      .filter(({ state }) => state === 'ready')
      .map(async ({ id: nodeId, hostname }) => {
        const limit = AbortSignal.any([signal, AbortSignal.timeout(patience)])
        try {
          const host = await raced(nodeHost(nodeId, limit), limit)
          const own = await askJson(
            await raced(host.engine(limit), limit),
            { path: `/networks/${encodeURIComponent(network.id)}`, about: `network ${network.name}` },
            limit,
          )
          const found = networkFacts(own).attached.filter(({ id }) => /^[0-9a-f]{64}$/.test(id))
          return { containers: found.map((each) => ({ ...each, nodeId, hostname })), unread: null }
        } catch (error) {
          // A node knows an overlay network only while it runs a container on it.
          if (error instanceof AppError && error.code === 'engine.notFound')
            return { containers: [], unread: null }
          const why = limit.aborted
            ? `The node did not respond within ${patience / 1000} s.`
            : errorMessage(error)
          return { containers: [], unread: { nodeId, hostname, why } }
        }
      }),
  )
  signal.throwIfAborted()
  return {
    ...network,
    ...facts,
    services: services.sort((a, b) => byName(a.name, b.name)),
    containers: seen
      .flatMap(({ containers }) => containers)
      .sort((a, b) => byName(a.hostname, b.hostname) || byName(a.name, b.name)),
    unread: seen.flatMap(({ unread }) => unread ?? []),
  }
}

/** For work that does not honor the signal itself. */
function raced<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(new AppError('timeout', 'The node did not respond in time.'))
    if (signal.aborted) stop()
    signal.addEventListener('abort', stop, { once: true })
    work.then(resolve, reject)
  })
}
