// Reports the progress of a large read or write once per second.
import { pause } from '../../../shared/util/pause.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Glimpse } from '../../core/actions/steps.ts'
import { inLargePieces } from './packing.ts'

const everyMs = 1000

export interface Reading {
  /** Passes the data through in large chunks and counts its bytes. */
  readonly count: (data: AsyncIterable<Uint8Array>) => AsyncGenerator<Uint8Array>
  /** Counts bytes that do not pass through `count`. */
  readonly add: (bytes: number) => void
  /** Overrides the progress text. Null restores the default. */
  readonly say: (what: string | null) => void
  readonly bytes: number
}

/**
 * Yields progress while `work` runs, then returns its result.
 * @param label for example, `Reading pgdata`
 * @param totalBytes null if unknown
 */
export async function* whileReading<T>(
  what: string,
  total: number | null,
  work: (reading: Reading) => Promise<T>,
): AsyncGenerator<Glimpse, T> {
  let bytes = 0
  let now: string | null = null
  const ended = new AbortController()
  const working = work({
    count: async function* (data) {
      for await (const piece of inLargePieces(data)) {
        bytes += piece.length
        yield piece
      }
    },
    add: (more) => void (bytes += more),
    say: (said) => (now = said),
    get bytes() {
      return bytes
    },
  }).finally(() => ended.abort())
  working.catch(() => {})
  let told = ''
  while (!ended.signal.aborted) {
    const amount = total === null ? preciseBytes(bytes) : `${preciseBytes(bytes)} of ${preciseBytes(total)}`
    const detail = now ?? (bytes === 0 ? what : `${what}: ${amount}`)
    if (detail !== told) yield { detail }
    told = detail
    await pause(everyMs, ended.signal)
  }
  return await working
}
