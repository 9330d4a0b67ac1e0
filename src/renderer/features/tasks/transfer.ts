// Chunked file transfers between a container and the browser.
import type { Client } from '../../../shared/contract/index.ts'
import { uploadPiece } from '../../../shared/contract/tasks.ts'
import { AppError } from '../../../shared/errors.ts'
import { base64Of, bytesOf } from '../../ui/saveFile.ts'

export interface InTask {
  readonly connectionId: string
  /** The task ID. */
  readonly task: string
}

export interface Progress {
  readonly done: number
  /** Null if unknown. */
  readonly total: number | null
}

export type OnProgress = (progress: Progress) => void

/** Chunks are merged into blobs of this size, which the browser can move to disk. */
const foldAt = 32 * 2 ** 20

/** Errors: any error from the download stream, or `cancelled`. */
export async function fetchFile(
  client: Client,
  asked: InTask & { readonly path: string },
  signal: AbortSignal,
  onProgress: OnProgress,
): Promise<{ readonly name: string; readonly blob: Blob }> {
  const folded: Blob[] = []
  let pieces: BlobPart[] = []
  let waiting = 0
  let done = 0
  let name = ''
  let total: number | null = null
  for await (const item of client.tasks.download(asked, { signal })) {
    if (item.kind === 'begin') {
      name = item.name
      total = item.bytes
    } else {
      const bytes = bytesOf(item.base64)
      pieces.push(bytes)
      waiting += bytes.length
      done += bytes.length
    }
    onProgress({ done, total })
    if (waiting < foldAt) continue
    folded.push(new Blob(pieces))
    pieces = []
    waiting = 0
  }
  if (signal.aborted) throw new AppError('cancelled', 'The download was canceled.')
  return { name, blob: new Blob([...folded, ...pieces]) }
}

export interface SentFile {
  /** Relative to the target folder, such as `note.txt` or `site/css/main.css`. */
  readonly name: string
  readonly file: File
}

/** If the user selected a folder in the file dialog, each name starts with that folder. */
export const chosenFiles = (files: FileList | null): SentFile[] =>
  [...(files ?? [])].map((file) => ({ name: file.webkitRelativePath || file.name, file }))

/** Reads dropped folders recursively. Stops as soon as it has more than `limit` files. */
export async function droppedFiles(items: DataTransferItemList, most: number): Promise<SentFile[]> {
  // The items are accessible only during the drop event, so collect them before the first await.
  const waiting: FileSystemEntry[] = []
  const found: SentFile[] = []
  for (const item of items) {
    const entry = item.webkitGetAsEntry()
    const file = item.getAsFile()
    if (entry !== null) waiting.push(entry)
    else if (file !== null) found.push({ name: file.name, file })
  }
  for (let entry = waiting.shift(); entry !== undefined && found.length <= most; entry = waiting.shift()) {
    const name = entry.fullPath.replace(/^\//, '')
    if (isFileEntry(entry)) {
      found.push({ name, file: await new Promise<File>((resolve, reject) => entry.file(resolve, reject)) })
    } else if (isFolderEntry(entry)) {
      const reader = entry.createReader()
      // readEntries returns at most 100 entries per call.
      for (;;) {
        const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
          reader.readEntries(resolve, reject),
        )
        if (some.length === 0) break
        waiting.push(...some)
      }
    }
  }
  return found
}

const isFileEntry = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile
const isFolderEntry = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory

/** Chunks are pipelined because waiting for each response would dominate the time. They arrive in order. */
const piecesAtOnce = 6

interface Uploader {
  readonly tasks: Pick<Client['tasks'], 'upload' | 'uploadPiece' | 'uploadEnd' | 'uploadCancel'>
}

/** @returns the names that already exist. If there are any, nothing was uploaded. */
export async function sendFiles(
  client: Uploader,
  asked: InTask & { readonly folder: string; readonly replace: boolean },
  files: readonly SentFile[],
  signal: AbortSignal,
  onProgress: OnProgress,
): Promise<readonly string[]> {
  const named = files.map(({ name, file }) => ({ name, bytes: file.size }))
  const total = named.reduce((sum, { bytes }) => sum + bytes, 0)
  onProgress({ done: 0, total })
  const { id, existing } = await client.tasks.upload({ ...asked, files: named }, { signal })
  if (id === null) return existing
  try {
    let done = 0
    const sent: Promise<void>[] = []
    const send = async (id: string, { size }: Blob, base64: string): Promise<void> => {
      await client.tasks.uploadPiece({ id, base64 }, { signal })
      done += size
      onProgress({ done, total })
    }
    for (const { file } of files) {
      for (let at = 0; at < file.size; at += uploadPiece) {
        const piece = file.slice(at, at + uploadPiece)
        const base64 = await base64Of(piece)
        const taken = send(id, piece, base64)
        taken.catch(() => {}) // the first failure is thrown below
        sent.push(taken)
        if (sent.length >= piecesAtOnce) await sent.shift()
      }
    }
    await Promise.all(sent)
    await client.tasks.uploadEnd({ id }, { signal })
    return []
  } catch (error) {
    // If this request fails, the backend cancels the upload after its idle timeout.
    await client.tasks.uploadCancel({ id }).catch(() => {})
    throw signal.aborted ? new AppError('cancelled', 'The upload was canceled.') : error
  }
}
