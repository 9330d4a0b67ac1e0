// A cluster at a glance, for cards and badges: one word, one line, a few figures.
import type { ConnectionGlance } from '../../../../shared/model/cluster.ts'
import type { LinkState } from '../../../../shared/model/connection.ts'
import type { TaskPhase } from '../../../../shared/model/task.ts'
import type { ClusterState } from '../clusterState.ts'
import { clusterHealth } from './health.ts'
import { remembered } from '../../../../shared/util/remembered.ts'
import { clusterStatistics } from '../statistics.ts'

/** So many findings fit on one line; the rest is counted. */
const shown = 2

/** What the live picture tells; the book of alerts and the figures add the rest. */
export type LiveGlance = Omit<ConnectionGlance, 'since' | 'fullestDisk'>

/** @param connectionId whose glance it is */
export function glance(connectionId: string, state: ClusterState): LiveGlance {
  const base = { connectionId, link: state.link, problem: state.problem, asOf: state.asOf }
  if (!state.synced) return { ...base, overall: null, summary: null, worst: null, figures: null }
  const health = clusterHealth(state)
  const { nodes, services, replicas } = clusterStatistics(state)
  const phases = phasesOf(state.tasks)
  return {
    ...base,
    overall: health.overall,
    summary: oneLine(
      [...health.reasons, ...health.ongoing].flatMap(({ kind, text }) =>
        kind === 'notBackedUp' ? [] : text,
      ),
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
 * A link that fails again and again is one outage: the attempts between do not show, and do not begin it anew.
 * @param before what was shown last
 */
export function steadyLink(link: LinkState, before: LinkState | null): LinkState {
  if (before?.state !== 'failed' || before.nextTryAt === null) return link
  if (link.state === 'connecting') return before
  return link.state === 'failed' ? { ...link, since: before.since } : link
}

const phasesOf = remembered((tasks: ClusterState['tasks']) => {
  const phases: Partial<Record<TaskPhase, number>> = {}
  for (const { phase } of tasks.values()) phases[phase] = (phases[phase] ?? 0) + 1
  return phases
})

function oneLine(findings: readonly string[]): string {
  if (findings.length === 0) return 'No problems'
  const rest = findings.length - shown
  const line = findings.slice(0, shown).join('; ')
  return rest > 0 ? `${line}; and ${rest} more` : line
}
