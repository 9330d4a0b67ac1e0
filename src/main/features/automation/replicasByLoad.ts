// How many replicas a service needs for what it has to do, by the rules that Kubernetes scales by: small differences change nothing,
// more come quickly, and fewer only after five minutes in which fewer would have done.
import type { ByLoad } from '../../../shared/model/automation.ts'

export interface Seen {
  /** Milliseconds. */
  readonly at: number
  /** Of what one task may use, the mean of all. */
  readonly percent: number
  readonly replicas: number
}

const tolerance = 0.1
const downMs = 5 * 60_000
/** Measurements arrive at least once a minute. After a longer gap than this, the load in between is unknown. */
const MAX_GAP_MS = 150_000

export class ReplicasByLoad {
  /** What was needed in the last minutes. */
  #needed: Array<{ readonly at: number; readonly replicas: number }> = []
  readonly #maxGapMs: number

  constructor(maxGapMs = MAX_GAP_MS) {
    this.#maxGapMs = maxGapMs
  }

  /** What it should run now; each time is looked at once. */
  next(
    { target, min, max }: Pick<ByLoad, 'target' | 'min' | 'max'>,
    { at, percent, replicas }: Seen,
  ): number {
    const ratio = percent / target
    const asked = Math.abs(ratio - 1) <= tolerance ? replicas : Math.ceil(replicas * ratio)
    const atOnce = Math.max(2 * replicas, replicas + 4)
    const needed = Math.min(max, Math.max(min, Math.min(asked, atOnce)))
    // At the start and after a gap, the five minutes start again from the current count.
    const last = this.#needed.at(-1)
    if (last === undefined || Math.abs(at - last.at) > this.#maxGapMs) this.#needed = [{ at, replicas }]
    this.#needed.push({ at, replicas: needed })
    this.#needed = this.#needed.filter((each) => at - each.at < downMs)
    const most = Math.max(...this.#needed.map((each) => each.replicas))
    return needed >= replicas ? needed : Math.min(max, replicas, most)
  }
}

/**
 * What a rule would have run with a load that was measured, spread evenly over its tasks.
 * @param past in time order; `percent` of what one task may use, all tasks together, null where nothing was recorded
 * @param replicas at the start
 */
export function replay(
  rule: Pick<ByLoad, 'target' | 'min' | 'max'>,
  past: ReadonlyArray<{ readonly at: number; readonly percent: number | null }>,
  replicas: number,
): number[] {
  // The history of a week has fewer samples than live measurements.
  const stepMs = (past[1]?.at ?? 0) - (past[0]?.at ?? 0)
  const follower = new ReplicasByLoad(Math.max(MAX_GAP_MS, 1.5 * stepMs))
  let now = replicas
  return past.map(({ at, percent }) => {
    if (percent !== null) now = follower.next(rule, { at, percent: percent / now, replicas: now })
    return now
  })
}
