// Records the metrics of saved clusters in the background, so that charts have a history.
import type { Lease } from '#core/store/crossProcessLease.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Log } from '#core/deps.ts'
import type { History } from './history/historyClient.ts'
import type { Metrics } from './metrics.ts'

interface Candidate {
  readonly id: string
  readonly nodeCount: number
  readonly isReachable: boolean
}

export interface BackgroundRecordingDeps {
  readonly metrics: Pick<Metrics, 'record'>
  readonly history: Pick<History, 'setWrites'>
  /** The connections to record, most important first. */
  readonly candidates: () => readonly Candidate[]
  /** Several Swarmdeck processes may be running. Only the process that holds this lease records metrics. */
  readonly lease: Lease
  readonly log: Log
}

/**
 * How often to choose which clusters to record. To keep startup fast, the first choice is also delayed by
 * this interval.
 */
const CHOOSE_INTERVAL_MS = 60_000
/**
 * Limits background recording, because each node needs an open connection, often through a shared jump host.
 * Recently viewed clusters have priority. Clusters beyond the limit take turns, in groups of the same size.
 */
export const MAX_BACKGROUND_NODES = 60
/** A turn must be longer than the delay of the default disk alert. */
const INTERVALS_PER_TURN = 10

/** @returns a function that stops recording */
export function recordInBackground(deps: BackgroundRecordingDeps): () => void {
  const { metrics, history, lease } = deps
  let recorded = new Set<string>()
  let intervals = 0
  const choose = (): void => {
    const candidates = lease.held ? deps.candidates() : []
    const [always = [], ...turns] = groupReachable(candidates)
    const turn = turns[Math.floor(intervals++ / INTERVALS_PER_TURN) % turns.length] ?? []
    // An unreachable cluster is not polled, so it costs nothing, and continues as soon as it responds.
    const idle = candidates.flatMap(({ id, isReachable }) => (!isReachable && recorded.has(id) ? id : []))
    recorded = new Set([...always, ...turn, ...idle])
    metrics.record(recorded, new Set(candidates.map(({ id }) => id)))
  }
  history.setWrites(lease.held)
  const stopListening = lease.onChange(() => {
    history.setWrites(lease.held)
    if (!lease.held) choose()
  })
  const stopJob = startPeriodicJob({
    intervalMs: CHOOSE_INTERVAL_MS,
    log: deps.log,
    failureMessage: 'Metrics could not be recorded',
    run: choose,
  })
  return () => {
    stopJob()
    stopListening()
  }
}

/** Splits the reachable clusters into groups that each fit within the node limit. */
export function groupReachable(candidates: readonly Candidate[]): Array<Set<string>> {
  const sizes = new Map(
    candidates.filter((each) => each.isReachable).map((each) => [each.id, each.nodeCount]),
  )
  const groups: Array<Set<string>> = []
  while (sizes.size > 0) {
    const group = selectClusters([...sizes.keys()], (id) => sizes.get(id) ?? 0)
    for (const id of group) sizes.delete(id)
    groups.push(group)
  }
  return groups
}

/**
 * Selects the first cluster regardless of its size, then as many others as fit within the node limit.
 * @param sizeOf returns a cluster's node count
 */
export function selectClusters(
  connectionIds: readonly string[],
  sizeOf: (id: string) => number,
): Set<string> {
  let budget = MAX_BACKGROUND_NODES
  return new Set(
    connectionIds.filter((id, index) => {
      const size = Math.max(1, sizeOf(id))
      if (size > budget && index > 0) return false
      budget -= size
      return true
    }),
  )
}
