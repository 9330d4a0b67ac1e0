// Writes an upload into a container. If the container has a shell, files are written under temporary names and
// then moved into place, so an interrupted upload leaves existing files intact.
import { Readable } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import { firstSegmentOf, joinPath } from '#shared/model/containers/containerFile.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { isNotFound, orNull } from '#core/docker/notFound.ts'
import { createFileEntry, createTarStream, type TarEntry } from '#core/docker/tar.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { isDenied } from '../storage/index.ts'
import type { ListedFile } from './listFolder.ts'
import type { Owner } from './newOwner.ts'
import { runFileScript, type FileContainer } from './runFileScript.ts'
import type { UploadBuffer } from './uploadBuffer.ts'

const CLEANUP_TIMEOUT_MS = 15_000

export interface NewFile {
  /** Relative to the target folder, such as `note.txt` or `site/css/main.css`. */
  readonly name: string
  readonly bytes: number
}

interface Writer {
  readonly user: string
  /** Docker's archive API needs no tar in the image. It writes as root, which fails on a share with root_squash. */
  readonly usesArchiveApi: boolean
}

interface WriteJob extends Writer {
  readonly container: FileContainer
  readonly folder: string
  readonly files: readonly NewFile[]
  readonly known: ReadonlyMap<string, ListedFile>
  readonly owner: Owner
  /** If null, files are written directly under their final names. */
  readonly tempPrefix: string | null
  readonly buffer: UploadBuffer
}

export async function writeUpload(job: WriteJob, signal: AbortSignal): Promise<void> {
  const { container, folder, files, tempPrefix, user } = job
  const topLevel = [...new Set(files.map(({ name }) => firstSegmentOf(name)))]
  const tempNames = new Map(
    topLevel.map((name, index) => [name, tempPrefix === null ? name : `${tempPrefix}${index}`]),
  )
  try {
    const entries = entriesOf(job, tempNames)
    const input = () => createTarStream(entries)
    if (job.usesArchiveApi) await putArchive(container, folder, entries, signal)
    else
      await runFileScript(
        container,
        { script: 'extract', path: folder, args: container.root ? [] : ['-o'], input, user },
        signal,
      )
    if (tempPrefix === null) return
    // Move the files in batches, to stay below the size limit for command-line arguments.
    for (let index = 0; index < topLevel.length; index += 200) {
      const args = topLevel.slice(index, index + 200).flatMap((name) => [tempNames.get(name) ?? '', name])
      await runFileScript(container, { script: 'place', path: folder, args, user }, signal)
    }
  } catch (error) {
    if (tempPrefix !== null) {
      const discard = { script: 'discard', path: folder, args: [tempPrefix] } as const
      await runFileScript(container, discard, abortAfter(CLEANUP_TIMEOUT_MS)).catch(() => {})
    }
    throw signal.aborted ? signal.reason : error
  }
}

/** @param tempNames maps each top-level file or folder name to its temporary name */
function* entriesOf(
  { files, known: existingFiles, owner, tempPrefix, buffer }: WriteJob,
  tempNames: ReadonlyMap<string, string>,
): Generator<TarEntry> {
  const created = new Set<string>()
  for (const { name, bytes } of files) {
    const topLevelName = firstSegmentOf(name)
    const path = `${tempNames.get(topLevelName) ?? topLevelName}${name.slice(topLevelName.length)}`
    // Omit folder entries if there is no temporary prefix. The archive is then extracted in place, and those
    // entries would reset the permissions of existing folders. Docker still creates missing folders.
    const segments = tempPrefix === null ? [] : path.split('/').slice(0, -1)
    for (const index of segments.keys()) {
      const folder = segments.slice(0, index + 1).join('/')
      if (created.has(folder)) continue
      created.add(folder)
      yield { path: folder, mode: 0o755, owner, mtime: new Date(), content: { kind: 'folder' } }
    }
    const existingFile = existingFiles.get(name)
    const isReplaced = existingFile?.kind === 'file'
    yield {
      path,
      mode: isReplaced ? existingFile.mode : 0o644,
      owner: isReplaced ? { uid: existingFile.uid, gid: existingFile.gid } : owner,
      mtime: new Date(),
      content: { kind: 'file', size: bytes, read: () => buffer.take(bytes) },
    }
  }
}

async function putArchive(
  { engine, id, name }: FileContainer,
  folder: string,
  entries: Iterable<TarEntry>,
  signal: AbortSignal,
): Promise<void> {
  const body = Readable.from(createTarStream(entries))
  signal.addEventListener('abort', () => body.destroy(), { once: true })
  try {
    await engine.docker
      .getContainer(id)
      .putArchive(body, { path: folder, abortSignal: signal, noOverwriteDirNonDir: 'true' })
  } catch (error) {
    throw signal.aborted ? signal.reason : toUploadError(error, name, folder)
  } finally {
    body.destroy()
  }
}

/**
 * Returns a user that can write to the folder. Throws if a task's folder is a tmpfs mount: Docker accepts uploads
 * to it, but the container cannot see the files.
 * @param replaced an entry that the upload replaces. Without root, only its owner can preserve its ownership.
 */
export async function probeFolder(
  container: FileContainer,
  folder: string,
  {
    name,
    owner,
    replaced,
  }: { readonly name: string; readonly owner: Owner; readonly replaced: Owner | undefined },
  signal: AbortSignal,
): Promise<Writer> {
  const path = joinPath(folder, name)
  const probeWithShell = async (): Promise<Writer> => {
    const create = ({ uid, gid }: Owner) =>
      runFileScript(container, { script: 'createFolder', path, args: [`${uid}:${gid}`] }, signal)
    const { user } = await (replaced === undefined
      ? create(owner)
      : create(replaced).catch(() => create(owner)))
    await runFileScript(container, { script: 'remove', path, user }, signal)
    return { user, usesArchiveApi: false }
  }
  if (container.root !== undefined) return probeWithShell()
  try {
    await putArchive(container, folder, [createFileEntry(name, new Uint8Array())], signal)
  } catch (error) {
    if (!isDenied({ output: errorMessage(error) })) throw error
    // Docker leaves the file behind if it cannot set the owner.
    await orNull(runFileScript(container, { script: 'remove', path }, signal))
    return probeWithShell()
  }
  const removed = await orNull(runFileScript(container, { script: 'remove', path }, signal))
  if (removed !== null) return { user: removed.user, usesArchiveApi: true }
  throw new AppError(
    'engine.invalid',
    `Docker cannot write to ${folder} in ${container.name}: the folder is in memory (tmpfs).`,
    {
      hint: 'Upload the files to another folder, then use a terminal to move them to this folder.',
    },
  )
}

function toUploadError(error: unknown, name: string, folder: string): AppError {
  const appError = toAppError(error, `Uploading to ${folder} in ${name}`)
  if (/read-only/i.test(appError.message) && !isNotFound(appError))
    return new AppError('engine.invalid', `${folder} in ${name} is read-only.`, {
      hint: 'Upload to a writable volume instead.',
      cause: error,
    })
  return appError
}
