// Streams the dump of a running database into a temporary server that writes to a new volume.
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AppError } from '#shared/errors.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import {
  databaseTools,
  dumpDatabase,
  loadDatabase,
  readServerConfig,
  withTransferProgress,
  type NewServer,
} from '../backups/index.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { cleanUpScratch } from '#core/containers/scratchContainers.ts'
import type { RunningContainer } from './findDatabase.ts'

/** Returns a summary of the loaded data, such as `1 database, 42 tables`. Throws if the dump or the load fails. */
export const copyDatabase = (
  { engine, container, name }: RunningContainer & { readonly name: string },
  server: NewServer,
  getRegistryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string> =>
  withTransferProgress(`Copying ${name}`, null, async (progress) => {
    const config = await readServerConfig(engine, { container, kind: server.kind }, signal)
    if (config?.unsafeSetting)
      throw new AppError(
        'engine.conflict',
        `${name} cannot be copied, because its “${config.unsafeSetting}” setting puts files in another folder.`,
        { hint: 'Upgrade it with the database’s own tools.' },
      )
    // Always abort the dump when the copy ends. If the load fails, an unfinished dump would keep its database locks.
    const finished = new AbortController()
    const dumpSignal = AbortSignal.any([signal, finished.signal])
    const startDump = () => dumpDatabase(engine, { container, kind: server.kind, name }, dumpSignal)
    const load = (data: AsyncIterable<Uint8Array>, bytes: number): Promise<string> =>
      loadDatabase(
        engine,
        { ...server, configOptions: config?.options },
        { data, bytes, probe: startDump() },
        getRegistryAuth,
        signal,
      )
    try {
      await cleanUpScratch(engine, signal)
      const dump = progress.count(startDump())
      return await (databaseTools[server.kind].loadsFile ? spoolToFile(dump, load) : load(dump, 0))
    } finally {
      finished.abort()
    }
  })

/** Buffers the dump in a temporary file, because uploading it as a tar archive requires its size up front. */
async function spoolToFile<T>(
  data: AsyncIterable<Uint8Array>,
  load: (data: AsyncIterable<Uint8Array>, bytes: number) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-dump-'))
  const file = await open(join(folder, 'dump'), 'w+', 0o600)
  try {
    // Delete the file now, so that a crash leaves nothing behind. The open handle keeps working. If the OS
    // does not allow deleting an open file, the `finally` block deletes it later.
    await rm(folder, { recursive: true }).catch(() => {})
    for await (const chunk of data) await file.appendFile(chunk)
    const { size } = await file.stat()
    return await load(file.createReadStream({ start: 0, autoClose: false }), size)
  } finally {
    await file.close()
    await rm(folder, { recursive: true, force: true })
  }
}
