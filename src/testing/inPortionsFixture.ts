// Runs chunked work to completion without yielding to the event loop.
import type { Work } from '../main/core/jobs/inPortions.ts'

export function atOnce<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
