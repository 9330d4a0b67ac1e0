// For tests, which need not give anybody a turn.
import type { Work } from '../main/core/jobs/inPortions.ts'

export function atOnce<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
