// Uploads and downloads archives with checksum verification, and recovers from lost connections.
import { createHash } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import { preciseBytes } from '../../../../shared/text/units.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { patiently } from './patience.ts'
import type { Workplace } from './workplace.ts'
import { pause } from '../../../../shared/util/pause.ts'

const blockBytes = 1024 * 1024
/** Limits how much data is lost when the connection drops. */
const pieceBlocks = 16
const lookEveryMs = 500

export interface Archive {
  readonly bytes: number
  /** Hexadecimal. */
  readonly sha256: string
}

export interface Counter {
  done: number
  /** The reason for a stalled transfer. Empty while data is flowing. */
  waiting: string
}

/**
 * Resumes at the current offset after a lost connection.
 * Throws `backup.damaged` after the last byte if the checksum does not match.
 * @param limitMs how long the node may be unreachable
 */
export async function* fetched(
  place: Workplace,
  name: string,
  { bytes, sha256 }: Archive,
  { counter, signal, limitMs }: { counter: Counter; signal: AbortSignal; limitMs: number },
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  let lastMoved = Date.now()
  while (counter.done < bytes) {
    let skip = counter.done % blockBytes
    const from = Math.floor(counter.done / blockBytes)
    const script = `dd if="$dir/${name}" bs=${blockBytes} skip=${from} count=${pieceBlocks} 2>/dev/null`
    const before = counter.done
    try {
      for await (const piece of place.bytes(script, signal)) {
        const fresh = piece.subarray(Math.min(skip, piece.length))
        skip -= piece.length - fresh.length
        if (fresh.length === 0) continue
        counter.done += fresh.length
        counter.waiting = ''
        lastMoved = Date.now()
        hash.update(fresh)
        yield fresh
      }
      if (counter.done === before) throw damaged('the file on the node is shorter than expected')
    } catch (error) {
      signal.throwIfAborted()
      if (!isAway(error) || Date.now() - lastMoved > limitMs) throw error
      counter.waiting = error.message
      await pause(1000, signal)
    }
  }
  if (counter.done !== bytes || hash.digest('hex') !== sha256) throw damaged('its checksum does not match')
}

const damaged = (why: string): AppError =>
  new AppError('backup.damaged', `The downloaded backup is damaged: ${why}.`, {
    hint: 'It was discarded. Run the backup again.',
  })

const isAway = (error: unknown): error is AppError =>
  error instanceof AppError &&
  (error.code === 'link.lost' ||
    error.code === 'timeout' ||
    error.code === 'cancelled' ||
    error.code.startsWith('ssh.'))

export async function* whileMoving<T>(
  work: Promise<T>,
  { counter, total, verb }: { counter: Counter; total: number; verb: string },
  signal: AbortSignal,
): AsyncGenerator<Glimpse, T> {
  work.catch(() => {})
  const over = Promise.allSettled([work])
  for (;;) {
    const amount = `${verb} ${preciseBytes(counter.done)} of ${preciseBytes(total)}`
    yield { detail: counter.waiting === '' ? amount : `${amount}; waiting: ${counter.waiting}` }
    const ended = await Promise.race([over, pause(lookEveryMs, signal)])
    if (ended !== undefined || signal.aborted) return work
  }
}

/**
 * Restarts from the beginning after a lost connection. Throws `backup.damaged` on a checksum mismatch.
 * @param read called again for each attempt
 */
export async function* sent(
  place: Workplace,
  name: string,
  { bytes, sha256 }: Archive,
  read: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  { signal, limitMs }: { signal: AbortSignal; limitMs: number },
): AsyncGenerator<Glimpse> {
  const counter: Counter = { done: 0, waiting: '' }
  async function* counted(): AsyncGenerator<Uint8Array> {
    counter.done = 0
    for await (const piece of read(signal)) {
      yield piece
      counter.done += piece.length
    }
  }
  const sending = patiently((each) => place.receive(name, counted(), each), { signal, limitMs })
  const moved = whileMoving(last(sending, counter), { counter, total: bytes, verb: 'Sent' }, signal)
  const told = yield* moved
  if (told !== sha256) {
    throw new AppError('backup.damaged', 'The uploaded backup is damaged: its checksum does not match.', {
      hint: 'Nothing was changed on the node. Try again.',
    })
  }
}

/** Returns the generator's result, and records its progress messages as the reason for waiting. */
async function last<T>(from: AsyncGenerator<Glimpse, T>, counter: Counter): Promise<T> {
  for (;;) {
    const next = await from.next()
    if (next.done === true) return next.value
    counter.waiting = next.value.detail
  }
}
