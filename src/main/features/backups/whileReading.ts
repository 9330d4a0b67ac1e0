// Work that reads or writes much: how many bytes it has come to is told once a second.
import { pause } from '../../../shared/util/pause.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Glimpse } from '../../core/actions/steps.ts'
import { inLargePieces } from './packing.ts'

const everyMs = 1000

export interface Reading {
  /** Passes the data on in large pieces, and counts it. */
  readonly count: (data: AsyncIterable<Uint8Array>) => AsyncGenerator<Uint8Array>
  /** Counts bytes that do not pass through `count`. */
  readonly add: (bytes: number) => void
  /** What it is doing now, as in `Reading pgdata`; null: as at its beginning. */
  readonly say: (what: string | null) => void
  readonly bytes: number
}

/** Returns what `work` returns, throws what it throws. @param what as in `Reading pgdata` @param total bytes, where they are known */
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
