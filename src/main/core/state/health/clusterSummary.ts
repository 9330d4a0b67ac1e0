// Summarizes a cluster for cards and badges: overall health and a few counts.
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { isWaitingOnNode, type TaskPhase } from '#shared/model/swarm/task.ts'
import type { ClusterState } from '../clusterState.ts'
import { clusterHealth } from './health.ts'
import { memoize } from '#shared/util/memoize.ts'
import { clusterStatistics } from '../statistics.ts'

/** The summary fields derived from the cluster state. The omitted fields come from problems, alerts and metrics. */
export type LiveSummary = Omit<ConnectionSummary, 'summary' | 'since' | 'fullestDisk'>

export function summarizeCluster(connectionId: string, state: ClusterState): LiveSummary {
  const base = { connectionId, link: state.link, problem: state.problem, asOf: state.asOf }
  if (!state.synced) return { ...base, overall: null, worst: null, figures: null }
  const health = clusterHealth(state)
  const { nodes, services, replicas } = clusterStatistics(state)
  const phases = countPhases(state.tasks)
  return {
    ...base,
    overall: health.overall,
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
  for (const task of tasks.values())
    if (!isWaitingOnNode(task)) phases[task.phase] = (phases[task.phase] ?? 0) + 1
  return phases
})
