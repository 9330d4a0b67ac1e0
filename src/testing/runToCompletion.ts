// Runs chunked work to completion without yielding to the event loop.
import type { SliceableWork } from '#core/jobs/runInSlices.ts'

export function runToCompletion<Result>(work: SliceableWork<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
