// Computes how many replicas a service needs for its load. The algorithm is similar to the Kubernetes
// autoscaler. It ignores small deviations and scales up quickly. It scales down only after the load has
// stayed low for five minutes.
import type { ByLoad } from '#shared/state/automation.ts'

export interface LoadSample {
  /** Epoch milliseconds. */
  readonly at: number
  /** The average usage of all tasks, as a percentage of one task's limit. */
  readonly percent: number
  readonly replicas: number
}

const TOLERANCE = 0.1
const SCALE_DOWN_WINDOW_MS = 5 * 60_000
/** Samples normally arrive at least once a minute. After a gap longer than this, older samples are discarded. */
const MAX_GAP_MS = 150_000

export class Autoscaler {
  /** The recommended replica count for each sample in the last `SCALE_DOWN_WINDOW_MS`. */
  #recommendations: Array<{ readonly at: number; readonly replicas: number }> = []
  readonly #maxGapMs: number

  constructor(maxGapMs = MAX_GAP_MS) {
    this.#maxGapMs = maxGapMs
  }

  /** Returns the number of replicas that should run now. Call this once for each sample. */
  next(
    { target, min, max }: Pick<ByLoad, 'target' | 'min' | 'max'>,
    { at, percent, replicas }: LoadSample,
  ): number {
    const ratio = percent / target
    const desired = Math.abs(ratio - 1) <= TOLERANCE ? replicas : Math.ceil(replicas * ratio)
    const scaleUpLimit = Math.max(2 * replicas, replicas + 4)
    const needed = Math.min(max, Math.max(min, Math.min(desired, scaleUpLimit)))
    // On the first sample and after a gap, the recent load is unknown. Start the history with the current
    // replica count, so that the service is not scaled down until a full window has passed.
    const last = this.#recommendations.at(-1)
    if (last === undefined || Math.abs(at - last.at) > this.#maxGapMs)
      this.#recommendations = [{ at, replicas }]
    this.#recommendations.push({ at, replicas: needed })
    this.#recommendations = this.#recommendations.filter((each) => at - each.at < SCALE_DOWN_WINDOW_MS)
    const recentMax = Math.max(...this.#recommendations.map((each) => each.replicas))
    return needed >= replicas ? needed : Math.min(max, replicas, recentMax)
  }
}

/**
 * Simulates an autoscaling rule on recorded load and returns the replica counts. Assumes that the load is
 * spread evenly over the tasks.
 * @param history the samples, oldest first. `percent` is the combined usage of all tasks, as a percentage of
 * one task's limit. It is null if nothing was measured.
 * @param replicas the initial replica count
 */
export function simulateScaling(
  rule: Pick<ByLoad, 'target' | 'min' | 'max'>,
  history: ReadonlyArray<{ readonly at: number; readonly percent: number | null }>,
  replicas: number,
): number[] {
  // Allow a larger gap between samples, because historical samples are further apart than live measurements.
  const stepMs = (history[1]?.at ?? 0) - (history[0]?.at ?? 0)
  const scaler = new Autoscaler(Math.max(MAX_GAP_MS, 1.5 * stepMs))
  let current = replicas
  return history.map(({ at, percent }) => {
    if (percent !== null) current = scaler.next(rule, { at, percent: percent / current, replicas: current })
    return current
  })
}
