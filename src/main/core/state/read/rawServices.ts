// Lists raw Docker services with their task counts.
import type { Engine } from '../../docker/engine.ts'
import { askItems, askJson } from '../../docker/ask.ts'
import type { RepeatedAnswer } from '../../docker/repeatedAnswer.ts'
import { listOf } from '../../docker/fields.ts'

/** GET /services?status=true, which needs API 1.41 for the counts. */
export async function rawServices(
  engine: Engine,
  ids: readonly string[],
  signal: AbortSignal,
): Promise<unknown[]> {
  const query = { status: true, filters: { id: ids } }
  return listOf(
    await askJson(engine, { path: '/services', query, about: 'the services' }, signal),
    'the services',
  )
}

/** Yields all services in batches as they arrive. @param repeated detects an unchanged response */
export const eachRawService = (
  engine: Engine,
  signal: AbortSignal,
  repeated?: RepeatedAnswer,
): Promise<AsyncIterable<readonly unknown[]>> =>
  askItems(engine, { path: '/services', query: { status: true }, about: 'the services' }, signal, repeated)

/** Applies `read` to each service as it arrives, so that thousands of services need not be held at once. */
export async function fromServices<Found>(
  engine: Engine,
  read: (raw: unknown) => Found | readonly Found[],
  signal: AbortSignal,
): Promise<Found[]> {
  const found: Found[][] = []
  for await (const some of await eachRawService(engine, signal)) found.push(some.flatMap((raw) => read(raw)))
  return found.flat()
}
