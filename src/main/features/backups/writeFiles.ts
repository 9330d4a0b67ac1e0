// Extracts tar archives through Docker's archive API, which works as root in a container that is never started.
import { Readable } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { describeFileFailure } from '../storage/index.ts'
import { mountVolume } from './volumeFiles.ts'

/** Extracts a tar archive into a volume, or a folder in it. Without a target, the files are then discarded. */
export async function writeFiles(
  engine: Engine,
  target: { readonly volume: string; readonly folder: string | null } | null,
  { data, logins }: { readonly data: AsyncIterable<Uint8Array>; readonly logins: RegistryAuthProvider },
  signal: AbortSignal,
): Promise<void> {
  const { volume = null, folder = null } = target ?? {}
  await using helper = await mountVolume(engine, { volume, readOnly: false, logins }, signal)
  await putFiles(
    engine,
    { container: helper.id, path: folder === null ? '/' : `/volume/${folder}`, data },
    signal,
  )
}

/** Extracts a tar archive into a container. Errors from `data` and from Docker are passed on. */
export async function putFiles(
  engine: Engine,
  {
    container,
    path,
    data,
  }: { readonly container: string; readonly path: string; readonly data: AsyncIterable<Uint8Array> },
  signal: AbortSignal,
): Promise<void> {
  const body = Readable.from(data)
  let failure: Error | null = null
  body.once('error', (error) => (failure = error))
  try {
    await engine.docker.getContainer(container).putArchive(body, { path, abortSignal: signal })
  } catch (error) {
    signal.throwIfAborted()
    throw failure ?? withoutFileNames(toAppError(error, 'the files of a backup'))
  } finally {
    body.destroy()
  }
}

const engineResponse = z.object({ status: z.number() })

/**
 * Removes the names of the user's files from Docker's extraction error. Also drops `cause`, which could be
 * logged.
 */
function withoutFileNames(error: AppError): AppError {
  const status = engineResponse.safeParse(error.details).data?.status
  if (status === undefined) return error
  const reason = describeFileFailure({ status, output: error.message })
  return new AppError(error.code, `The backup’s files could not be unpacked: ${reason}.`, {
    hint: error.hint,
    details: { status },
  })
}
