// Reads networks that services use but that GET /networks does not list. For example, services refer to
// `host` and `bridge` by swarm-level IDs, which differ from the IDs on each node.
import type { Engine } from '../../docker/engine.ts'
import { inspectNetworkById } from '../../docker/api/networks.ts'

/**
 * Inspects each network. A network that cannot be read is omitted, because callers can show its ID instead.
 * @param ids may contain duplicates
 * @throws AppError `cancelled`
 */
export async function readUnlistedNetworks<T>(
  engine: Engine,
  ids: readonly string[],
  read: (raw: unknown) => T,
  signal: AbortSignal,
): Promise<T[]> {
  const found = await Promise.all(
    [...new Set(ids)].map(async (id) => {
      try {
        return [read(await inspectNetworkById(engine, id, signal, { scope: 'swarm' }))]
      } catch (error) {
        if (signal.aborted) throw error
        return []
      }
    }),
  )
  return found.flatMap((each) => each)
}
