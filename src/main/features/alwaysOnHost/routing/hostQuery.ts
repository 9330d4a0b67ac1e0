import type { Client } from '#shared/contract/index.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import type { HostLink } from './hostLink.ts'

const MAX_WAIT_MS = 750

/** Reads the host's rows for a list that is not a stream. If the host is slow or away, returns its last rows. */
export function createHostQuery<Row>(link: HostLink) {
  const cache = new Map<string, readonly Row[]>()
  return async (key: string, read: (client: Client) => Promise<readonly Row[]>): Promise<readonly Row[]> => {
    const cacheKey = `${link.name} ${key}`
    const reading = link.use(async ({ client }) => cache.set(cacheKey, await read(client))).catch(() => {})
    if (link.session !== null) await waitAtMost(reading, MAX_WAIT_MS)
    return cache.get(cacheKey) ?? []
  }
}
