// Streams the dump of a running database into a temporary server that writes to a new volume.
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Glimpse } from '../../core/actions/steps.ts'
import {
  databaseTools,
  dumpDatabase,
  loadDatabase,
  tidyScratch,
  whileReading,
  type NewServer,
} from '../backups/index.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import type { Running } from './findDatabase.ts'

/** Returns a summary of the loaded data, such as `1 database, 42 tables`. Throws if the dump or the load fails. */
export const copyDatabase = (
  { engine, container, name }: Running & { readonly name: string },
  server: NewServer,
  logins: RegistryLogins,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, string> =>
  whileReading(`Copying ${name}`, null, async (reading) => {
    // Abort the dump at the end, because an unread dump would keep its locks.
    const ended = new AbortController()
    const until = AbortSignal.any([signal, ended.signal])
    const load = (data: AsyncIterable<Uint8Array>, bytes: number): Promise<string> =>
      loadDatabase(engine, server, { data, bytes }, logins, signal)
    try {
      await tidyScratch(engine, signal)
      const dump = reading.count(dumpDatabase(engine, { container, kind: server.kind, name }, until))
      return await (databaseTools[server.kind].loadsFile ? withSize(dump, load) : load(dump, 0))
    } finally {
      ended.abort()
    }
  })

/** A dump that is loaded as a file is uploaded in a tar archive, whose header needs the size in advance. */
async function withSize<T>(
  data: AsyncIterable<Uint8Array>,
  load: (data: AsyncIterable<Uint8Array>, bytes: number) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-dump-'))
  const file = await open(join(folder, 'dump'), 'w+', 0o600)
  try {
    // Unlink the open file if the OS allows it, so that a crash leaves nothing behind.
    await rm(folder, { recursive: true }).catch(() => {})
    for await (const piece of data) await file.appendFile(piece)
    const { size } = await file.stat()
    return await load(file.createReadStream({ start: 0, autoClose: false }), size)
  } finally {
    await file.close()
    await rm(folder, { recursive: true, force: true })
  }
}
