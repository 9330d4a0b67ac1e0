// Downloads a file or folder from a container. A folder is downloaded as a tar archive.
import { extract } from 'tar-stream'
import { AppError } from '#shared/errors.ts'
import { MAX_TRANSFER_BYTES, baseNameOf } from '#shared/model/containers/containerFile.ts'
import type { DownloadItem } from '#shared/model/containers/download.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { isNodeUnreachable } from '#core/jobs/retryPolicy.ts'
import { toPieces } from '#core/downloads/toPieces.ts'
import { ROOT_USER } from '../storage/index.ts'
import { readArchive } from './archive.ts'
import { checkArchive } from './checkArchive.ts'
import { statPath, type PathStat } from '#core/containers/statPath.ts'
import { isNoShell, runFileScript, streamFileScript, type FileContainer } from './runFileScript.ts'

/** Throws AppError `engine.notFound` if the path does not exist, and `input.invalid` if the download is too large. */
export async function* download(
  container: FileContainer,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<DownloadItem> {
  const name = baseNameOf(path) || baseNameOf(container.name)
  // The archive API follows links out of a volume, and cannot read private files on a share with root_squash.
  if (container.root !== undefined) {
    yield* downloadWithShell(container, path, name, signal)
    return
  }
  let stat: PathStat
  try {
    stat = await statPath(container, path, signal)
  } catch (error) {
    if (isNodeUnreachable(error) || !container.isRunning) throw error
    // The archive API cannot see in-memory files such as secrets and /proc, or private folders on a share
    // with root_squash. A process in the container can.
    try {
      yield* downloadWithShell(container, path, name, signal)
      return
    } catch (thrown) {
      throw isNoShell(thrown) ? error : thrown
    }
  }
  if (stat.kind === 'file') {
    if (stat.bytes > MAX_TRANSFER_BYTES) throw tooLargeError(container, path)
    yield { kind: 'begin', name, bytes: stat.bytes }
    yield* toPieces(limitSize(readFile(container, stat, signal), container, path))
    return
  }
  const isPrivate = await needsOwner(container, stat.path, signal)
  if (isPrivate === true) {
    yield* downloadWithShell(container, path, name, signal)
    return
  }
  const archive = await readArchive(container, stat.path, signal)
  try {
    yield { kind: 'begin', name: `${name}.tar`, bytes: null }
    const options = { container, folder: stat.path, isReadable: isPrivate === false }
    yield* toPieces(checkArchive(limitSize(archive, container, path), options, signal))
  } finally {
    archive.destroy()
  }
}

/** Whether a task's folder has files on NFS that root cannot read. Null without a shell. */
async function needsOwner(
  container: FileContainer,
  folder: string,
  signal: AbortSignal,
): Promise<boolean | null> {
  try {
    const { output } = await runFileScript(container, { script: 'nfsMounts', path: folder }, signal)
    for (const mount of output.toString().replaceAll('\\040', ' ').match(/^\/.*/gm) ?? []) {
      const path = isInFolder(folder, mount) ? folder : mount
      if (!isInFolder(path, folder)) continue
      if ((await runFileScript(container, { script: 'readable', path }, signal)).user !== ROOT_USER)
        return true
    }
  } catch (error) {
    if (isNoShell(error)) return null
    throw error
  }
  return false
}

/** Docker sends no content if root cannot open the file. Its owner may be able to. */
async function* readFile(
  container: FileContainer,
  stat: PathStat,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let hasOutput = false
  try {
    for await (const chunk of readFromArchive(container, stat, signal)) {
      hasOutput = true
      yield chunk
    }
  } catch (error) {
    if (hasOutput || signal.aborted) throw error
    yield* streamFileScript(container, { script: 'read', path: stat.path }, signal)
  }
}

export async function* readFromArchive(
  container: FileContainer,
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

async function* downloadWithShell(
  container: FileContainer,
  path: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<DownloadItem> {
  const size = (await runFileScript(container, { script: 'size', path }, signal)).output.toString().trim()
  const isFolder = size === 'folder'
  if (Number(size) > MAX_TRANSFER_BYTES) throw tooLargeError(container, path)
  // No other user can be tried once tar has sent something.
  const reader = isFolder && {
    user: (await runFileScript(container, { script: 'readable', path }, signal)).user,
  }
  // Files in /proc report a size of 0.
  yield { kind: 'begin', name: isFolder ? `${name}.tar` : name, bytes: Number(size) || null }
  const bytes = streamFileScript(
    container,
    { script: isFolder ? 'archive' : 'read', path, ...reader },
    signal,
  )
  yield* toPieces(limitSize(bytes, container, path))
}

async function* limitSize(
  source: AsyncIterable<unknown>,
  container: FileContainer,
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

const tooLargeError = ({ id, node, root }: FileContainer, path: string): AppError =>
  new AppError('input.invalid', `${path} is larger than ${MAX_TRANSFER_BYTES / 2 ** 30} GiB.`, {
    hint: root
      ? `Copy it from ${node} with a tool such as rsync.`
      : `To copy it, run this command on ${node}: docker cp ${id.slice(0, 12)}:PATH .`,
  })
