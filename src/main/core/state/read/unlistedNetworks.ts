// Networks that services are on and GET /networks leaves out: `host` and `bridge`, which the swarm has under ids of its own
// beside those of each engine.
import type { Engine } from '../../docker/engine.ts'
import { askJson } from '../../docker/ask.ts'

/**
 * GET /networks/{id}, once each. Those that cannot be had are left out: what rests on their names can do with their ids.
 * @param ids may name one more than once
 * @throws AppError `cancelled`
 */
export async function unlistedNetworks<T>(
  engine: Engine,
  ids: readonly string[],
  read: (raw: unknown) => T,
  signal: AbortSignal,
): Promise<T[]> {
  const found = await Promise.all(
    [...new Set(ids)].map(async (id) => {
      const path = `/networks/${encodeURIComponent(id)}`
      try {
        return [
          read(await askJson(engine, { path, query: { scope: 'swarm' }, about: `network ${id}` }, signal)),
        ]
      } catch (error) {
        if (signal.aborted) throw error
        return []
      }
    }),
  )
  return found.flatMap((each) => each)
}
