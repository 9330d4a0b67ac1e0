// Streams uploads from the UI into containers. If the container has a shell, files are written under temporary
// names and then moved into place, so an interrupted upload leaves existing files intact.
import { randomBytes, randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { AppError } from '../../../shared/errors.ts'
import {
  joinPath,
  MAX_TRANSFER_BYTES,
  firstSegmentOf,
} from '../../../shared/model/containers/containerFile.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { createFileEntry, createTarStream, type TarEntry } from '../../core/docker/tar.ts'
import { isNotFound, orNull } from '../../core/docker/notFound.ts'
import { listFolder, type ListedFile } from './listFolder.ts'
import { runFileScript, type FileContainer } from './runFileScript.ts'

export interface NewFile {
  /** Relative to the target folder, such as `note.txt` or `site/css/main.css`. */
  readonly name: string
  readonly bytes: number
}

export interface UploadOptions {
  readonly folder: string
  readonly files: readonly NewFile[]
  readonly replace: boolean
}

interface Upload {
  readonly buffer: UploadBuffer
  readonly stop: AbortController
  /** Resolves when all files are in place. */
  readonly done: Promise<void>
  remainingBytes: number
  timer: NodeJS.Timeout | null
}

/** An upload is canceled if the client sends nothing for this long. */
const IDLE_TIMEOUT_MS = 60_000
const CLEANUP_TIMEOUT_MS = 15_000

/** Tracks uploads in progress. */
export class Uploads {
  readonly #uploads = new Map<string, Upload>()

  /**
   * @param onEnd called once, with the error if the upload failed
   * @returns the upload ID and the names that already exist in the folder. If any exist and `replace` is
   * false, no upload is started and the ID is null.
   */
  async start(
    container: FileContainer,
    options: UploadOptions,
    onEnd: (error: AppError | null) => Promise<void>,
    signal: AbortSignal,
  ): Promise<{ readonly id: string | null; readonly existing: string[] }> {
    const { folder, files, replace } = options
    const totalBytes = files.reduce((sum, { bytes }) => sum + bytes, 0)
    if (totalBytes > MAX_TRANSFER_BYTES)
      throw new AppError(
        'input.invalid',
        `A single upload is limited to ${MAX_TRANSFER_BYTES / 2 ** 30} GiB.`,
        {
          hint: container.root
            ? `Copy the files to ${container.node} with a tool such as rsync.`
            : `Copy the files with this command on ${container.node}: docker cp FILE ${container.id.slice(0, 12)}:${folder}`,
        },
      )
    const { files: entries, self, hasShell, missing } = await listFolder(container, folder, signal)
    if (hasShell && missing !== null && !replace)
      throw new AppError('input.invalid', `${folder} has too many entries to check for existing files.`, {
        hint: 'Upload the files to another folder.',
      })
    const existingFiles = new Map(entries.map((each) => [each.name, each]))
    const topLevel = new Map(files.map(({ name }) => [firstSegmentOf(name), name.includes('/')]))
    const existing = [...topLevel.keys()].flatMap((name) => existingFiles.get(name) ?? [])
    const typeMismatch = existing.find(({ name, opens }) => opens !== topLevel.get(name))
    if (typeMismatch !== undefined)
      throw new AppError(
        'engine.conflict',
        `${typeMismatch.name} already exists as a ${typeMismatch.opens ? 'folder' : 'file'} in ${folder}.`,
        { hint: 'Rename the file or folder you are uploading, or choose another destination.' },
      )
    if (existing.length > 0 && !replace) return { id: null, existing: existing.map(({ name }) => name) }
    const tempPrefix = hasShell ? `.swarmdeck-${randomBytes(6).toString('hex')}-` : null
    const user =
      tempPrefix === null ? '0' : await probeFolder(container, folder, `${tempPrefix}probe`, signal)
    const id = randomUUID()
    const buffer = new UploadBuffer()
    const stop = new AbortController()
    const owner = self === null ? { uid: 0, gid: 0 } : { uid: self.uid, gid: self.gid }
    const done = write(
      { container, folder, files, known: existingFiles, owner, tempPrefix, buffer, user },
      stop.signal,
    ).then(
      () => onEnd(null),
      async (error: unknown) => {
        const appError = toAppError(error, `Uploading to ${container.name}`)
        buffer.end(appError)
        await onEnd(appError)
        throw appError
      },
    )
    done.catch(() => {}) // The client gets the error from its next call.
    this.#uploads.set(id, { buffer, stop, done, remainingBytes: totalBytes, timer: null })
    this.#resetIdleTimer(id)
    return { id, existing: existing.map(({ name }) => name) }
  }

  /** Adds the next chunk of data to an upload. Throws the upload's error if the upload has already failed. */
  async take(id: string, bytes: Uint8Array): Promise<void> {
    const upload = this.#get(id)
    if (bytes.length > upload.remainingBytes)
      throw new AppError('input.invalid', 'The upload contained more data than expected.', {
        hint: 'Upload the files again.',
      })
    this.#resetIdleTimer(id)
    upload.remainingBytes -= bytes.length
    await upload.buffer.push(bytes)
  }

  async end(id: string): Promise<void> {
    const { done, stop, remainingBytes } = this.#get(id)
    this.#remove(id)
    if (remainingBytes > 0)
      stop.abort(
        new AppError('input.invalid', 'The upload ended before all of its data was sent.', {
          hint: 'Upload the files again.',
        }),
      )
    await done
  }

  async cancel(id: string): Promise<void> {
    const upload = this.#uploads.get(id)
    if (upload === undefined) return
    this.#remove(id)
    upload.stop.abort(new AppError('cancelled', 'The upload was canceled.'))
    await upload.done.catch(() => {})
  }

  close(): void {
    for (const id of this.#uploads.keys()) void this.cancel(id)
  }

  #get(id: string): Upload {
    const upload = this.#uploads.get(id)
    if (upload === undefined) throw new AppError('cancelled', 'This upload is no longer active.')
    return upload
  }

  #resetIdleTimer(id: string): void {
    const upload = this.#get(id)
    if (upload.timer !== null) clearTimeout(upload.timer)
    upload.timer = setTimeout(() => void this.cancel(id), IDLE_TIMEOUT_MS).unref()
  }

  #remove(id: string): void {
    const { timer } = this.#get(id)
    if (timer !== null) clearTimeout(timer)
    this.#uploads.delete(id)
  }
}

interface WriteJob {
  readonly container: FileContainer
  readonly folder: string
  readonly files: readonly NewFile[]
  readonly known: ReadonlyMap<string, ListedFile>
  readonly owner: { readonly uid: number; readonly gid: number }
  /** If null, files are written directly under their final names. */
  readonly tempPrefix: string | null
  readonly user: string
  readonly buffer: UploadBuffer
}

async function write(job: WriteJob, signal: AbortSignal): Promise<void> {
  const { container, folder, files, tempPrefix, user } = job
  const topLevel = [...new Set(files.map(({ name }) => firstSegmentOf(name)))]
  const tempNames = new Map(
    topLevel.map((name, index) => [name, tempPrefix === null ? name : `${tempPrefix}${index}`]),
  )
  try {
    const entries = entriesOf(job, tempNames)
    const input = () => createTarStream(entries)
    // The archive API writes as root, which fails on a share with root_squash.
    if (container.root === undefined) await putArchive(container, folder, entries, signal)
    else await runFileScript(container, { script: 'extract', path: folder, input, user }, signal)
    if (tempPrefix === null) return
    // Move the files in batches, to stay below the size limit for command-line arguments.
    for (let index = 0; index < topLevel.length; index += 200) {
      const args = topLevel.slice(index, index + 200).flatMap((name) => [tempNames.get(name) ?? '', name])
      await runFileScript(container, { script: 'place', path: folder, args, user }, signal)
    }
  } catch (error) {
    if (tempPrefix !== null) {
      const discard = { script: 'discard', path: folder, args: [tempPrefix] } as const
      await runFileScript(container, discard, AbortSignal.timeout(CLEANUP_TIMEOUT_MS)).catch(() => {})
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
 */
async function probeFolder(
  container: FileContainer,
  folder: string,
  name: string,
  signal: AbortSignal,
): Promise<string> {
  const path = joinPath(folder, name)
  if (container.root !== undefined) {
    const { user } = await runFileScript(container, { script: 'createFolder', path }, signal)
    return (await runFileScript(container, { script: 'remove', path, user }, signal)).user
  }
  await putArchive(container, folder, [createFileEntry(name, new Uint8Array())], signal)
  const removed = await orNull(runFileScript(container, { script: 'remove', path }, signal))
  if (removed !== null) return removed.user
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

/** If the buffer holds more than this, the client's writes wait until Docker has consumed some data. */
const MAX_BUFFERED_BYTES = 2 * 2 ** 20

/** Holds data that the client has sent and Docker has not consumed yet. */
export class UploadBuffer {
  #chunks: Uint8Array[] = []
  #length = 0
  #error: AppError | null = null
  #wake = (): void => {}
  #blockedWriters: Array<() => void> = []

  /** Resolves when the buffer can accept more data. */
  async push(bytes: Uint8Array): Promise<void> {
    if (this.#error !== null) throw this.#error
    this.#chunks.push(bytes)
    this.#length += bytes.length
    this.#wake()
    if (this.#length > MAX_BUFFERED_BYTES)
      await new Promise<void>((resolve) => this.#blockedWriters.push(resolve))
    if (this.#error !== null) throw this.#error
  }

  end(error: AppError): void {
    this.#error = error
    this.#wake()
    this.#release()
  }

  async *take(size: number): AsyncGenerator<Uint8Array> {
    let remaining = size
    while (remaining > 0) {
      const first = this.#chunks.shift()
      if (first === undefined) {
        if (this.#error !== null) throw this.#error
        await new Promise<void>((resolve) => (this.#wake = resolve))
        continue
      }
      const chunk = first.subarray(0, remaining)
      if (chunk.length < first.length) this.#chunks.unshift(first.subarray(chunk.length))
      remaining -= chunk.length
      this.#length -= chunk.length
      if (this.#length <= MAX_BUFFERED_BYTES) this.#release()
      yield chunk
    }
  }

  #release(): void {
    const waiting = this.#blockedWriters
    this.#blockedWriters = []
    for (const resume of waiting) resume()
  }
}
