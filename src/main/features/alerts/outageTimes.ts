// Reads from the cluster state when an outage began and ended, and which outages add up.
import type { FindingKind } from '#shared/state/findingKinds.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { MAX_DOWNTIME_MS } from '#core/state/health/downtime.ts'
import { toAlertTopic } from '#core/state/health/finding.ts'
import type { FailingCheck } from './observation.ts'
import { parseAlertKey } from './problemKey.ts'

const toLocalTime = (time: string, { info }: ClusterState): number =>
  Date.parse(time) - (info?.clockAhead ?? 0) * 1000

export function readOutageTimes(
  kind: FindingKind,
  id: string,
  state: ClusterState,
  now: number,
  operations: ReadonlyArray<Pick<Operation, 'state' | 'target'>> = [],
): Pick<FailingCheck, 'beganAt' | 'outageMs' | 'addsUp'> {
  if (toAlertTopic(kind) === 'nodeDown') {
    // Swarmdeck drains a node before a reboot, but an operation such as a Raft backup stops Docker without a drain.
    const targets = operations.flatMap((each) => (each.state === 'running' ? each.target : []))
    const isChanging = targets.some((target) => target.kind === 'cluster' || target.id === id)
    return { addsUp: !isChanging && state.nodes.get(id)?.availability !== 'drain' }
  }
  const { crashLoop, notRunningSince, crashDowntime } = state.services.get(id) ?? {}
  if (kind === 'crashLooping' && crashLoop) return { beganAt: toLocalTime(crashLoop.since, state) }
  if (kind !== 'serviceDown' || notRunningSince === undefined) return {}
  const beganAt = toLocalTime(notRunningSince, state)
  const { pastMs = 0, endedAt } = crashDowntime ?? {}
  // A single outage gets the rule's full delay, unless it has used up its three minutes.
  const isCounted = endedAt === null && (pastMs > 0 || now - beganAt >= MAX_DOWNTIME_MS)
  return { beganAt, ...(isCounted && { outageMs: pastMs + now - beganAt }) }
}

/** A service counts as crash looping for up to ten minutes after its last restart. */
export function findCrashLoopEnd(key: string, state: ClusterState): number | undefined {
  const { objectId, kind } = parseAlertKey(key)
  if (kind !== 'crashLooping') return undefined
  const running = [...state.tasks.values()].filter(
    ({ serviceId, phase }) => serviceId === objectId && phase === 'running',
  )
  return running.length === 0 ? undefined : Math.max(...running.map(({ since }) => toLocalTime(since, state)))
}
