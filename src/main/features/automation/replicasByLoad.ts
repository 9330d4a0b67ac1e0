// Computes the replicas that a load needs, like the Kubernetes autoscaler: it ignores small deviations, scales up
// quickly, and scales down only after the load has stayed low for five minutes.
import type { ByLoad } from '../../../shared/model/automation.ts'

export interface Seen {
  /** Epoch milliseconds. */
  readonly at: number
  /** The average usage of all tasks, as a percentage of one task's limit. */
  readonly percent: number
  readonly replicas: number
}

const tolerance = 0.1
const downMs = 5 * 60_000
/** Measurements arrive at least once a minute. After a longer gap than this, the load in between is unknown. */
const MAX_GAP_MS = 150_000

export class ReplicasByLoad {
  /** The replica counts that were needed within the scale-down window. */
  #needed: Array<{ readonly at: number; readonly replicas: number }> = []
  readonly #maxGapMs: number

  constructor(maxGapMs = MAX_GAP_MS) {
    this.#maxGapMs = maxGapMs
  }

  /** Returns the replicas to run now. Call it once per sample. */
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
 * Returns the replicas that a rule would have run for a recorded load, spread evenly over the tasks.
 * @param history oldest first. `percent` is the total of all tasks relative to one task's limit, or null in a gap.
 * @param replicas the initial count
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
