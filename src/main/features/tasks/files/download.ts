// Downloads a file or folder from a container. A folder is downloaded as a tar archive.
import { extract } from 'tar-stream'
import { AppError } from '../../../../shared/errors.ts'
import { MAX_TRANSFER_BYTES, baseNameOf } from '../../../../shared/model/containers/containerFile.ts'
import type { DownloadItem } from '../../../../shared/model/containers/download.ts'
import { execStream } from '../../../core/docker/containerExec.ts'
import { isNotFound } from '../../../core/docker/notFound.ts'
import { toPieces } from '../../../core/downloads/toPieces.ts'
import type { TaskContainer } from '../taskContainer.ts'
import { readArchive, statPath, type PathStat } from './archive.ts'

/** Throws AppError `engine.notFound` if the path does not exist, and `input.invalid` if the download is too large. */
export async function* download(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<DownloadItem> {
  const name = baseNameOf(path) || container.name
  let stat: PathStat
  try {
    stat = await statPath(container, path, signal)
  } catch (error) {
    if (!isNotFound(error) || !container.isRunning) throw error
    // The archive API cannot see in-memory files such as secrets and /proc, but a process in the container can.
    const bytes = readWithExec(container, path, error, signal)
    // Read before yielding `begin`, so that a missing file causes an error instead of an empty download.
    const first = await bytes.next()
    yield { kind: 'begin', name, bytes: null }
    if (first.done !== true) yield* toPieces(limitSize(prepend(first.value, bytes), container, path))
    return
  }
  if (stat.kind === 'file') {
    if (stat.bytes > MAX_TRANSFER_BYTES) throw tooLargeError(container, path)
    yield { kind: 'begin', name, bytes: stat.bytes }
    yield* toPieces(limitSize(readFromArchive(container, stat, signal), container, path))
    return
  }
  const archive = await readArchive(container, stat.path, signal)
  try {
    yield { kind: 'begin', name: `${name}.tar`, bytes: null }
    yield* toPieces(limitSize(archive, container, path))
  } finally {
    archive.destroy()
  }
}

async function* readFromArchive(
  container: TaskContainer,
  { path, bytes }: PathStat,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const archive = await readArchive(container, path, signal)
  const tar = extract()
  archive.on('error', (error) => tar.destroy(error))
  archive.pipe(tar)
  let length = 0
  try {
    for await (const entry of tar) {
      for await (const chunk of entry) {
        if (!(chunk instanceof Uint8Array)) continue
        length += chunk.length
        yield chunk
      }
    }
  } finally {
    archive.destroy()
  }
  if (length < bytes)
    throw new AppError('link.lost', `The download of ${path} stopped after ${length} of ${bytes} bytes.`, {
      hint: 'Try the download again.',
    })
}

async function* readWithExec(
  { engine, id }: TaskContainer,
  path: string,
  notFoundError: AppError,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let isEmpty = true
  const running = execStream(engine, id, ['sh', '-c', 'exec cat "$1"', 'sh', path], { signal, user: '0' })
  for (;;) {
    const next = await running.next().catch((error: unknown) => {
      throw error instanceof AppError && error.code === 'terminal.noShell' ? notFoundError : error
    })
    if (next.done === true) {
      const { code, stderr } = next.value
      if (code === 0) return
      if (isEmpty) throw notFoundError
      const reason = stderr.trim() || 'the read was interrupted'
      throw new AppError('engine.failed', `The download of ${path} is incomplete: ${reason}.`, {
        hint: 'Try the download again.',
      })
    }
    isEmpty = false
    yield next.value
  }
}

async function* prepend(first: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first
  yield* rest
}

async function* limitSize(
  source: AsyncIterable<unknown>,
  container: TaskContainer,
  path: string,
): AsyncGenerator<Uint8Array> {
  let total = 0
  for await (const chunk of source) {
    if (!(chunk instanceof Uint8Array)) continue
    total += chunk.length
    if (total > MAX_TRANSFER_BYTES) throw tooLargeError(container, path)
    yield chunk
  }
}

const tooLargeError = ({ id, node }: TaskContainer, path: string): AppError =>
  new AppError('input.invalid', `${path} is larger than ${MAX_TRANSFER_BYTES / 2 ** 30} GiB.`, {
    hint: `To copy it, run this command on ${node}: docker cp ${id.slice(0, 12)}:PATH .`,
  })
