// An archive on its way between a machine and here: checked on both sides, and taken up again after a loss of the link.
import { createHash } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import { preciseBytes } from '../../../../shared/text/units.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import { patiently } from './patience.ts'
import type { Workplace } from './workplace.ts'
import { pause } from '../../../../shared/util/pause.ts'

const blockBytes = 1024 * 1024
/** So much is asked for at once; what was lost with the link is at most that. */
const pieceBlocks = 16
const lookEveryMs = 500

export interface Archive {
  readonly bytes: number
  /** Hexadecimal. */
  readonly sha256: string
}

/** What is told while bytes are on their way. */
export interface Counter {
  done: number
  /** Why they do not move; empty while they do. */
  waiting: string
}

/**
 * The bytes of a file in a workplace. Where the link breaks it goes on from there.
 * @param limitMs how long the machine may be away
 * @throws AppError `backup.damaged` after the last byte where the checksum is another one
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
      if (counter.done === before) throw damaged('it is shorter there than it was')
    } catch (error) {
      signal.throwIfAborted()
      if (!isAway(error) || Date.now() - lastMoved > limitMs) throw error
      counter.waiting = error.message
      await pause(1000, signal)
    }
  }
  if (counter.done !== bytes || hash.digest('hex') !== sha256) throw damaged('its checksum differs')
}

const damaged = (why: string): AppError =>
  new AppError('backup.damaged', `The copy did not arrive as it was sent: ${why}.`, {
    hint: 'Nothing was kept of it. Make the backup again.',
  })

const isAway = (error: unknown): error is AppError =>
  error instanceof AppError &&
  (error.code === 'link.lost' ||
    error.code === 'timeout' ||
    error.code === 'cancelled' ||
    error.code.startsWith('ssh.'))

/** Says every half second how far it is, until `work` has ended. */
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
 * Sends an archive into a workplace; from its beginning again where the link broke.
 * @param read its bytes, anew each time
 * @throws AppError `backup.damaged` where another checksum is told there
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
    throw new AppError(
      'backup.damaged',
      'The backup did not arrive as it was sent: its checksum differs there.',
      {
        hint: 'Nothing was changed on the machine. Try again.',
      },
    )
  }
}

/** What a generator returns; what it says on the way becomes the reason to wait. */
async function last<T>(from: AsyncGenerator<Glimpse, T>, counter: Counter): Promise<T> {
  for (;;) {
    const next = await from.next()
    if (next.done === true) return next.value
    counter.waiting = next.value.detail
  }
}
