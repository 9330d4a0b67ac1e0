// Summarizes a cluster for cards and badges: overall health, one line of text and a few counts.
import type { ConnectionSummary } from '../../../../shared/state/cluster.ts'
import type { LinkState } from '../../../../shared/model/connection.ts'
import type { TaskPhase } from '../../../../shared/model/swarm/task.ts'
import type { ClusterState } from '../clusterState.ts'
import { clusterHealth } from './health.ts'
import { memoize } from '../../../../shared/util/memoize.ts'
import { clusterStatistics } from '../statistics.ts'

/**
 * The maximum number of health problems that the summary names. Further problems are only counted, so that
 * the summary fits on one line.
 */
const MAX_SHOWN_FINDINGS = 2

/** The summary fields derived from the cluster state. The omitted fields come from alerts and metrics. */
export type LiveSummary = Omit<ConnectionSummary, 'since' | 'fullestDisk'>

export function summarizeCluster(connectionId: string, state: ClusterState): LiveSummary {
  const base = { connectionId, link: state.link, problem: state.problem, asOf: state.asOf }
  if (!state.synced) return { ...base, overall: null, summary: null, worst: null, figures: null }
  const health = clusterHealth(state)
  const { nodes, services, replicas } = clusterStatistics(state)
  const phases = countPhases(state.tasks)
  return {
    ...base,
    overall: health.overall,
    summary: joinFindings(
      [
        ...health.reasons,
        ...health.ongoing.filter(({ kind }) => kind !== 'notBackedUp' && kind !== 'engineBug'),
      ].map(({ text }) => text),
    ),
    worst: health.reasons[0] ?? null,
    figures: {
      nodes: nodes.total,
      ready: nodes.ready,
      services: services.total,
      running: replicas.running,
      desired: replicas.desired,
      phases: state.partial === true ? { ...phases, running: replicas.running } : phases,
    },
  }
}

/**
 * Presents repeated connection failures as one outage. Retries are not shown, and they do not reset the
 * start time of the outage.
 * @param before the state that was shown last
 */
export function stabilizeConnectionState(link: LinkState, before: LinkState | null): LinkState {
  if (before?.state !== 'failed' || before.nextTryAt === null) return link
  if (link.state === 'connecting')
    return link.waiting === before.waiting ? before : { ...before, waiting: link.waiting }
  return link.state === 'failed' ? { ...link, since: before.since } : link
}

const countPhases = memoize((tasks: ClusterState['tasks']) => {
  const phases: Partial<Record<TaskPhase, number>> = {}
  for (const { phase } of tasks.values()) phases[phase] = (phases[phase] ?? 0) + 1
  return phases
})

function joinFindings(findings: readonly string[]): string {
  if (findings.length === 0) return 'No problems'
  const rest = findings.length - MAX_SHOWN_FINDINGS
  const line = findings.slice(0, MAX_SHOWN_FINDINGS).join('; ')
  return rest > 0 ? `${line}; and ${rest} more` : line
}
