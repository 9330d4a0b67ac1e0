// Tunes V8's garbage collector to keep the heap small, but to favor throughput during large transfers.
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/**
 * Limits heap growth. By default, V8 lets garbage grow to three times the live heap before it collects. It
 * does not release that memory afterward.
 */
const NORMAL_GROWTH_PERCENT = 30
/** Buffers count toward the heap limit, so allow more growth while streaming. */
const STREAMING_GROWTH_PERCENT = 300
const COLLECTION_INTERVAL_BYTES = 4 * 2 ** 20

let activeStreams = 0
let collect: unknown

export function limitHeapGrowth(): void {
  const percent = activeStreams > 0 ? STREAMING_GROWTH_PERCENT : NORMAL_GROWTH_PERCENT
  setFlagsFromString(`--heap-growing-percent=${percent}`)
}

/**
 * Passes data through and regularly triggers a minor GC to free used buffers. Otherwise, V8 runs dozens of
 * full collections per gigabyte, which use more CPU than transferring the data.
 */
export async function* withPeriodicGc(data: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0
  let isLarge = false
  try {
    for await (const piece of data) {
      yield piece
      bytes += piece.length
      if (bytes < COLLECTION_INTERVAL_BYTES) continue
      bytes = 0
      if (!isLarge) countStream(1)
      isLarge = true
      collectYoungObjects()
    }
  } finally {
    if (isLarge) countStream(-1)
  }
}

function countStream(change: 1 | -1): void {
  activeStreams += change
  limitHeapGrowth()
}

function collectYoungObjects(): void {
  if (collect === undefined) {
    // `--expose-gc` affects only V8 contexts that are created later, so get `gc` from a new context.
    setFlagsFromString('--expose-gc')
    collect = runInNewContext('globalThis.gc')
  }
  if (typeof collect === 'function') Reflect.apply(collect, undefined, [{ type: 'minor' }])
}
