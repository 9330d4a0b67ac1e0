// Downloads a file from a container unchanged, or a folder as a tar archive.
import { extract } from 'tar-stream'
import { AppError } from '../../../../shared/errors.ts'
import { mostBytes, nameIn } from '../../../../shared/model/containerFile.ts'
import { execStream } from '../../../core/docker/execIn.ts'
import type { TaskContainer } from '../taskContainer.ts'
import { readArchive, statPath, type PathStat } from './archive.ts'

export type Download =
  | { readonly kind: 'begin'; readonly name: string; readonly bytes: number | null }
  | { readonly kind: 'piece'; readonly base64: string }

/** 256 KiB after base64 encoding. A multiple of three, so only the last chunk has padding. */
const pieceBytes = 192 * 1024

/** Errors: `engine.notFound`, `input.invalid` if the download is too large. */
export async function* download(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<Download> {
  const name = nameIn(path) || container.name
  let stat: PathStat
  try {
    stat = await statPath(container, path, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound' || !container.isRunning) throw error
    // The archive API cannot see in-memory files such as secrets and /proc, but a process in the container can.
    const bytes = contentByExec(container, path, error, signal)
    // Read before yielding `begin`, so that a missing file causes an error instead of an empty download.
    const first = await bytes.next()
    yield { kind: 'begin', name, bytes: null }
    if (first.done !== true) yield* pieces(withFirst(first.value, bytes), container, path)
    return
  }
  if (stat.kind === 'file') {
    if (stat.bytes > mostBytes) throw tooLarge(container, path)
    yield { kind: 'begin', name, bytes: stat.bytes }
    yield* pieces(contentOf(container, stat, signal), container, path)
    return
  }
  const archive = await readArchive(container, stat.path, signal)
  try {
    yield { kind: 'begin', name: `${name}.tar`, bytes: null }
    yield* pieces(archive, container, path)
  } finally {
    archive.destroy()
  }
}

async function* contentOf(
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
      hint: 'Download it again.',
    })
}

async function* contentByExec(
  { engine, id }: TaskContainer,
  path: string,
  missing: AppError,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let isEmpty = true
  const running = execStream(engine, id, ['sh', '-c', 'exec cat "$1"', 'sh', path], { signal, user: '0' })
  for (;;) {
    const next = await running.next().catch((error: unknown) => {
      throw error instanceof AppError && error.code === 'terminal.noShell' ? missing : error
    })
    if (next.done === true) {
      if (next.value.code !== 0 && isEmpty) throw missing
      return
    }
    isEmpty = false
    yield next.value
  }
}

async function* withFirst(first: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first
  yield* rest
}

/** Regroups the stream into fixed-size chunks to avoid sending many small messages. */
async function* pieces(
  source: AsyncIterable<unknown>,
  container: TaskContainer,
  path: string,
): AsyncGenerator<Download> {
  let waiting: Uint8Array[] = []
  let length = 0
  let total = 0
  for await (const chunk of source) {
    if (!(chunk instanceof Uint8Array)) continue
    waiting.push(chunk)
    length += chunk.length
    total += chunk.length
    if (total > mostBytes) throw tooLarge(container, path)
    if (length < pieceBytes) continue
    const all = Buffer.concat(waiting)
    const end = all.length - (all.length % pieceBytes)
    for (let at = 0; at < end; at += pieceBytes)
      yield { kind: 'piece', base64: all.toString('base64', at, at + pieceBytes) }
    waiting = [all.subarray(end)]
    length = all.length - end
  }
  if (length > 0) yield { kind: 'piece', base64: Buffer.concat(waiting).toString('base64') }
}

const tooLarge = ({ id, node }: TaskContainer, path: string): AppError =>
  new AppError('input.invalid', `${path} is larger than ${mostBytes / 2 ** 30} GiB.`, {
    hint: `Copy it with this command on ${node}: docker cp ${id.slice(0, 12)}:PATH .`,
  })
