// Long work on the main thread, done so that others get their turns.
import { setImmediate } from 'node:timers/promises'

/** Yields wherever it may be left for a moment. */
export type Work<Result> = Generator<void, Result, void>

/** Milliseconds. */
const portionMs = 10

/** Short work is done in one go. */
export async function inPortions<Result>(work: Work<Result>): Promise<Result> {
  for (let since = performance.now(); ;) {
    const step = work.next()
    if (step.done === true) return step.value
    if (performance.now() - since < portionMs) continue
    await setImmediate()
    since = performance.now()
  }
}
