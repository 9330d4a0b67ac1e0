// Splits long-running work on the main thread into time slices so that the event loop stays responsive.
import { setImmediate } from 'node:timers/promises'

/** Yields at each point where the work can be paused. */
export type Work<Result> = Generator<void, Result, void>

const portionMs = 10

/** Work that fits in one slice runs without a pause. */
export async function inPortions<Result>(work: Work<Result>): Promise<Result> {
  for (let since = performance.now(); ;) {
    const step = work.next()
    if (step.done === true) return step.value
    if (performance.now() - since < portionMs) continue
    await setImmediate()
    since = performance.now()
  }
}
