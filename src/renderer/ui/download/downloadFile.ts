// Receives a file from a download stream.
import { AppError } from '#shared/errors.ts'
import type { DownloadItem } from '#shared/model/containers/download.ts'
import { decodeBase64, saveFile } from './saveFile.ts'
import { showTransferProgress, type OnProgress } from './showTransferProgress.tsx'

/**
 * Downloaded chunks are merged into blobs of this size. This saves memory, because the browser can store
 * blobs on disk.
 */
const BLOB_BATCH_BYTES = 32 * 2 ** 20

/** Throws `cancelled` if the signal aborts, and `link.lost` if the stream ends early. */
async function receiveFile(
  items: AsyncIterable<DownloadItem>,
  signal: AbortSignal,
  onProgress: OnProgress,
): Promise<{ readonly name: string; readonly blob: Blob }> {
  const blobs: Blob[] = []
  let chunks: BlobPart[] = []
  let pending = 0
  let done = 0
  let name = ''
  let total: number | null = null
  for await (const item of items) {
    if (item.kind === 'begin') {
      name = item.name
      total = item.bytes
    } else {
      const bytes = decodeBase64(item.base64)
      chunks.push(bytes)
      pending += bytes.length
      done += bytes.length
    }
    onProgress({ done, total })
    if (pending < BLOB_BATCH_BYTES) continue
    blobs.push(new Blob(chunks))
    chunks = []
    pending = 0
  }
  if (signal.aborted) throw new AppError('cancelled', 'The download was canceled.')
  if (total !== null && done < total)
    throw new AppError('link.lost', `The download stopped after ${done} of ${total} bytes.`)
  return { name, blob: new Blob([...blobs, ...chunks]) }
}

/** Shows the progress and any error in a notification, and saves the file once it is complete. */
export function downloadFile(name: string, open: (signal: AbortSignal) => AsyncIterable<DownloadItem>): void {
  void showTransferProgress(`Downloading ${name}`, (signal, onProgress) =>
    receiveFile(open(signal), signal, onProgress),
  ).then((file) => file !== null && saveFile(file.blob, file.name))
}
