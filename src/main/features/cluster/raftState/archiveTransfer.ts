// Uploads and downloads archives with checksum verification, and recovers from lost connections.
import { createHash } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { retryTransient } from '#core/dockerRestart/retryTransient.ts'
import type { WorkDir } from '#core/dockerRestart/workDir.ts'
import { pause } from '#shared/util/pause.ts'
import { isRebootError } from '#core/jobs/retryPolicy.ts'

const BLOCK_BYTES = 1024 * 1024
/** The number of blocks that each `dd` command downloads. */
const BLOCKS_PER_REQUEST = 16
const PROGRESS_INTERVAL_MS = 500

export interface Archive {
  readonly bytes: number
  /** Hexadecimal. */
  readonly sha256: string
}

export interface TransferProgress {
  done: number
  /** The reason for a stalled transfer. Empty while data is flowing. */
  waiting: string
}

/**
 * Downloads an archive from the node. If the connection is lost, the download resumes where it stopped.
 * Throws AppError `backup.damaged` after the last byte if the checksum does not match.
 * @param limitMs how long the node may be unreachable
 */
export async function* downloadArchive(
  workDir: WorkDir,
  name: string,
  { bytes, sha256 }: Archive,
  { counter, signal, limitMs }: { counter: TransferProgress; signal: AbortSignal; limitMs: number },
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  let lastProgressAt = Date.now()
  while (counter.done < bytes) {
    let skip = counter.done % BLOCK_BYTES
    const from = Math.floor(counter.done / BLOCK_BYTES)
    const script = `dd if="$dir/${name}" bs=${BLOCK_BYTES} skip=${from} count=${BLOCKS_PER_REQUEST} 2>/dev/null`
    const startOffset = counter.done
    try {
      for await (const chunk of workDir.bytes(script, signal)) {
        const newBytes = chunk.subarray(Math.min(skip, chunk.length))
        skip -= chunk.length - newBytes.length
        if (newBytes.length === 0) continue
        counter.done += newBytes.length
        counter.waiting = ''
        lastProgressAt = Date.now()
        hash.update(newBytes)
        yield newBytes
      }
      if (counter.done === startOffset) throw damagedError('the file on the node is shorter than expected')
    } catch (error) {
      signal.throwIfAborted()
      if (!isRebootError(error) || Date.now() - lastProgressAt > limitMs) throw error
      counter.waiting = errorMessage(error)
      await pause(1000, signal)
    }
  }
  if (counter.done !== bytes || hash.digest('hex') !== sha256)
    throw damagedError('its checksum does not match')
}

const damagedError = (reason: string): AppError =>
  new AppError('backup.damaged', `The downloaded backup is damaged: ${reason}.`, {
    hint: 'The file was discarded. Run the backup again.',
  })

export async function* reportProgress<T>(
  work: Promise<T>,
  { counter, total, verb }: { counter: TransferProgress; total: number; verb: string },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, T> {
  work.catch(() => {})
  const settled = Promise.allSettled([work])
  for (;;) {
    const amount = `${verb} ${formatPreciseBytes(counter.done)} of ${formatPreciseBytes(total)}`
    yield { detail: counter.waiting === '' ? amount : `${amount}; waiting: ${counter.waiting}` }
    const results = await Promise.race([settled, pause(PROGRESS_INTERVAL_MS, signal)])
    if (results !== undefined || signal.aborted) return work
  }
}

/**
 * Uploads an archive to the node. If the connection is lost, calls `read` again and restarts from the
 * beginning. Throws AppError `backup.damaged` if the checksum does not match.
 */
export async function* uploadArchive(
  workDir: WorkDir,
  name: string,
  { bytes, sha256 }: Archive,
  read: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  { signal, limitMs }: { signal: AbortSignal; limitMs: number },
): AsyncGenerator<StepProgress> {
  const counter: TransferProgress = { done: 0, waiting: '' }
  async function* readWithProgress(): AsyncGenerator<Uint8Array> {
    counter.done = 0
    for await (const chunk of read(signal)) {
      yield chunk
      counter.done += chunk.length
    }
  }
  const sending = retryTransient(
    (attemptSignal) => workDir.receive(name, readWithProgress(), attemptSignal),
    { signal, limitMs },
  )
  const transfer = reportProgress(runToEnd(sending, counter), { counter, total: bytes, verb: 'Sent' }, signal)
  const remoteSha256 = yield* transfer
  if (remoteSha256 !== sha256) {
    throw new AppError('backup.damaged', 'The uploaded backup is damaged: its checksum does not match.', {
      hint: 'Nothing was changed on the node. Try again.',
    })
  }
}

/** Runs the generator to completion and returns its result. Its progress messages are stored in `counter.waiting`. */
async function runToEnd<T>(from: AsyncGenerator<StepProgress, T>, counter: TransferProgress): Promise<T> {
  for (;;) {
    const next = await from.next()
    if (next.done === true) return next.value
    counter.waiting = next.value.detail
  }
}
