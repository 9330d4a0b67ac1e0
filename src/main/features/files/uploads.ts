// Tracks uploads in progress, which a client sends in chunks.
import { randomBytes, randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { firstSegmentOf, MAX_TRANSFER_BYTES } from '#shared/model/containers/containerFile.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { listFolder } from './listFolder.ts'
import { chooseOwner } from './newOwner.ts'
import type { FileContainer } from './runFileScript.ts'
import { UploadBuffer } from './uploadBuffer.ts'
import { probeFolder, writeUpload, type NewFile } from './writeUpload.ts'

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
    const listing = await listFolder(container, folder, signal)
    const { files: entries, hasShell, missing } = listing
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
    const link = hasShell ? undefined : existing.find(({ kind }) => kind === 'link')
    if (link !== undefined)
      throw new AppError('engine.conflict', `${link.name} is a link, which the upload would replace.`, {
        hint: 'Upload the file to the link’s target instead.',
      })
    const owner = await chooseOwner(container, listing, signal)
    const tempPrefix = hasShell ? `.swarmdeck-${randomBytes(6).toString('hex')}-` : null
    const writer =
      tempPrefix === null
        ? { user: '0', usesArchiveApi: true }
        : await probeFolder(
            container,
            folder,
            { name: `${tempPrefix}probe`, owner, replaced: existing[0] },
            signal,
          )
    const id = randomUUID()
    const buffer = new UploadBuffer()
    const stop = new AbortController()
    const done = writeUpload(
      { container, folder, files, known: existingFiles, owner, tempPrefix, buffer, ...writer },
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
