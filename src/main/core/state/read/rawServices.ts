// Lists raw Docker services with their task counts.
import type { Engine } from '../../docker/engine.ts'
import { requestItems } from '../../docker/readRequests.ts'
import type { ResponseComparer } from '../../docker/responseComparer.ts'
import { listServices } from '../../docker/api/services.ts'

/** Lists services with their task counts. Docker reports these counts since API version 1.41. */
export function listRawServices(
  engine: Engine,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<unknown[]> {
  return listServices(engine, signal, { status: true, filters: { id: ids } })
}

/**
 * Yields all services in batches as they arrive.
 * @param comparer lets a poller skip parsing if the response is the same as last time
 */
export const streamRawServices = (
  engine: Engine,
  signal: AbortSignal,
  comparer?: ResponseComparer,
): Promise<AsyncIterable<readonly unknown[]>> =>
  requestItems(
    engine,
    { path: '/services', query: { status: true }, about: 'the services' },
    signal,
    comparer,
  )

/** Applies `read` to each service as it arrives, so that thousands of services need not be held at once. */
export async function collectFromServices<Found>(
  engine: Engine,
  read: (raw: unknown) => Found | readonly Found[],
  signal: AbortSignal,
): Promise<Found[]> {
  const found: Found[][] = []
  for await (const batch of await streamRawServices(engine, signal))
    found.push(batch.flatMap((raw) => read(raw)))
  return found.flat()
}
