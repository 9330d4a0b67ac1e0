// Downloads files, and uploads them in chunks.
import type { Client } from '#shared/contract/index.ts'
import { UPLOAD_CHUNK_BYTES } from '#shared/contract/files.ts'
import { AppError } from '#shared/errors.ts'
import { baseNameOf } from '#shared/model/containers/containerFile.ts'
import { downloadFile } from '#ui/download/downloadFile.ts'
import { encodeBase64 } from '#ui/download/saveFile.ts'
import type { OnProgress } from '#ui/download/showTransferProgress.tsx'
import type { FileScope, FileSource } from './fileSource.ts'

export const downloadPath = (client: Client, { scope, name }: FileSource, path: string): void =>
  downloadFile(baseNameOf(path) || name, (signal) => client.files.download({ ...scope, path }, { signal }))

export interface UploadFile {
  /** Relative to the target folder, such as `note.txt` or `site/css/main.css`. */
  readonly name: string
  readonly file: File
}

/** If the user selected a folder, each returned file name is a path that starts with the folder name. */
export const toUploadFiles = (files: FileList | null): UploadFile[] =>
  [...(files ?? [])].map((file) => ({ name: file.webkitRelativePath || file.name, file }))

/** Reads dropped folders recursively. Stops as soon as it has more than `limit` files. */
export async function readDroppedFiles(items: DataTransferItemList, limit: number): Promise<UploadFile[]> {
  // Browsers allow access to dropped items only during the drop event, so collect them before the first await.
  const pending: FileSystemEntry[] = []
  const found: UploadFile[] = []
  for (const item of items) {
    const entry = item.webkitGetAsEntry()
    const file = item.getAsFile()
    if (entry !== null) pending.push(entry)
    else if (file !== null) found.push({ name: file.name, file })
  }
  for (let entry = pending.shift(); entry !== undefined && found.length <= limit; entry = pending.shift()) {
    const name = entry.fullPath.replace(/^\//, '')
    if (isFileEntry(entry)) {
      found.push({ name, file: await new Promise<File>((resolve, reject) => entry.file(resolve, reject)) })
    } else if (isFolderEntry(entry)) {
      const reader = entry.createReader()
      // readEntries returns at most 100 entries per call.
      for (;;) {
        const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
          reader.readEntries(resolve, reject),
        )
        if (batch.length === 0) break
        pending.push(...batch)
      }
    }
  }
  return found
}

const isFileEntry = (entry: FileSystemEntry): entry is FileSystemFileEntry => entry.isFile
const isFolderEntry = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory

/** Several chunks are sent at once, because waiting for each response is slow. The transport preserves their order. */
const MAX_CHUNKS_IN_FLIGHT = 6

interface Uploader {
  readonly files: Pick<Client['files'], 'upload' | 'uploadPiece' | 'uploadEnd' | 'uploadCancel'>
}

/**
 * Uploads files to a container. If `replace` is false and any of the files already exist, nothing is
 * uploaded.
 * @returns the names of the files that blocked the upload, or an empty list on success
 */
export async function sendFiles(
  client: Uploader,
  request: FileScope & { readonly folder: string; readonly replace: boolean },
  files: readonly UploadFile[],
  signal: AbortSignal,
  onProgress: OnProgress,
): Promise<readonly string[]> {
  const manifest = files.map(({ name, file }) => ({ name, bytes: file.size }))
  const total = manifest.reduce((sum, { bytes }) => sum + bytes, 0)
  onProgress({ done: 0, total })
  const { id, existing } = await client.files.upload({ ...request, files: manifest }, { signal })
  if (id === null) return existing
  try {
    let done = 0
    const inFlight: Promise<void>[] = []
    const send = async (id: string, { size }: Blob, base64: string): Promise<void> => {
      await client.files.uploadPiece({ id, base64 }, { signal })
      done += size
      onProgress({ done, total })
    }
    for (const { file } of files) {
      for (let offset = 0; offset < file.size; offset += UPLOAD_CHUNK_BYTES) {
        const chunk = file.slice(offset, offset + UPLOAD_CHUNK_BYTES)
        const base64 = await encodeBase64(chunk)
        const sending = send(id, chunk, base64)
        sending.catch(() => {}) // Avoids an unhandled rejection. The promise is awaited below.
        inFlight.push(sending)
        if (inFlight.length >= MAX_CHUNKS_IN_FLIGHT) await inFlight.shift()
      }
    }
    await Promise.all(inFlight)
    await client.files.uploadEnd({ id }, { signal })
    return []
  } catch (error) {
    // If this request fails, the backend cancels the upload after its idle timeout.
    await client.files.uploadCancel({ id }).catch(() => {})
    throw signal.aborted ? new AppError('cancelled', 'The upload was canceled.') : error
  }
}
