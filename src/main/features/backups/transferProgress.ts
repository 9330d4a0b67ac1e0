// Reports the progress of a large read or write once per second.
import { pause } from '#shared/util/pause.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { batchChunks } from '#core/transfer/compression.ts'

const REPORT_INTERVAL_MS = 1000

export interface TransferProgress {
  /** Passes the data through in large chunks and counts its bytes. */
  readonly count: (data: AsyncIterable<Uint8Array>) => AsyncGenerator<Uint8Array>
  /** Adds to the byte total, for data that is not streamed through `count`. */
  readonly add: (bytes: number) => void
  /** Overrides the progress text. Null restores the default. */
  readonly setStatus: (label: string | null) => void
  readonly bytes: number
}

/**
 * Yields progress while `work` runs, then returns its result.
 * @param label for example, `Reading pgdata`
 * @param totalBytes null if unknown
 */
export async function* withTransferProgress<T>(
  label: string,
  totalBytes: number | null,
  work: (progress: TransferProgress) => Promise<T>,
): AsyncGenerator<StepProgress, T> {
  let bytes = 0
  let status: string | null = null
  const finished = new AbortController()
  const result = work({
    count: async function* (data) {
      for await (const chunk of batchChunks(data)) {
        bytes += chunk.length
        yield chunk
      }
    },
    add: (more) => void (bytes += more),
    setStatus: (text) => (status = text),
    get bytes() {
      return bytes
    },
  }).finally(() => finished.abort())
  result.catch(() => {})
  let lastDetail = ''
  while (!finished.signal.aborted) {
    const amount =
      totalBytes === null
        ? formatPreciseBytes(bytes)
        : `${formatPreciseBytes(bytes)} of ${formatPreciseBytes(totalBytes)}`
    const detail = status ?? (bytes === 0 ? label : `${label}: ${amount}`)
    if (detail !== lastDetail) yield { detail }
    lastDetail = detail
    await pause(REPORT_INTERVAL_MS, finished.signal)
  }
  return await result
}
