// The services as the engine lists them, with their counts, before any record reads them.
import type { Engine } from '../../docker/engine.ts'
import { askItems, askJson } from '../../docker/ask.ts'
import type { RepeatedAnswer } from '../../docker/repeatedAnswer.ts'
import { listOf } from '../../docker/fields.ts'

/** Some of them: GET /services?status=true, which needs API 1.41 for the counts. */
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

/** The same of all services, as they arrive. @param repeated as `askItems` takes it */
export const eachRawService = (
  engine: Engine,
  signal: AbortSignal,
  repeated?: RepeatedAnswer,
): Promise<AsyncIterable<readonly unknown[]>> =>
  askItems(engine, { path: '/services', query: { status: true }, about: 'the services' }, signal, repeated)

/** What `read` finds in all services. Each is read as it arrives and then let go, so that thousands hold nothing else up. */
export async function fromServices<Found>(
  engine: Engine,
  read: (raw: unknown) => Found | readonly Found[],
  signal: AbortSignal,
): Promise<Found[]> {
  const found: Found[][] = []
  for await (const some of await eachRawService(engine, signal)) found.push(some.flatMap((raw) => read(raw)))
  return found.flat()
}
