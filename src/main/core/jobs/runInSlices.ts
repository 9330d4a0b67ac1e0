// Splits long-running work on the main thread into time slices so that the event loop stays responsive.
import { setImmediate } from 'node:timers/promises'

/** Yields at each point where the work can be paused. */
export type SliceableWork<Result> = Generator<void, Result, void>

const SLICE_MS = 10

/** Runs `work` to completion, and yields to the event loop after every `SLICE_MS` of work. */
export async function runInSlices<Result>(work: SliceableWork<Result>): Promise<Result> {
  for (let sliceStart = performance.now(); ;) {
    const step = work.next()
    if (step.done === true) return step.value
    if (performance.now() - sliceStart < SLICE_MS) continue
    await setImmediate()
    sliceStart = performance.now()
  }
}

let yieldedAt = 0

/** For work that awaits only promises that are already settled, which never lets the event loop run. */
export async function yieldIfBusy(): Promise<void> {
  if (performance.now() - yieldedAt < SLICE_MS) return
  await setImmediate()
  yieldedAt = performance.now()
}
