// Summarizes the health of all clusters for the tray.
import type { ConnectionSummary } from '#shared/state/cluster.ts'
import type { Connection } from '#shared/model/connection.ts'
import {
  getProblemCount,
  getClusterStatus,
  isOffline,
  type ConnectionStatus,
} from '#shared/state/connectionStatus.ts'

/**
 * Worst first. `unknown` counts as worse than `healthy`, so one cluster in an unknown state keeps the icon
 * from showing healthy.
 */
const HEALTH_ORDER = ['critical', 'degraded', 'unknown', 'healthy'] as const
export type Health = (typeof HEALTH_ORDER)[number]

const HEALTH_BY_STATUS: Readonly<Record<ConnectionStatus['status'], Health>> = {
  bad: 'critical',
  warn: 'degraded',
  hold: 'degraded',
  busy: 'unknown',
  idle: 'unknown',
  ok: 'healthy',
}

export interface HealthSummary {
  readonly worst: Health
  readonly headline: string
  /** Worst first. */
  readonly clusters: ReadonlyArray<{ readonly id: string; readonly label: string }>
}

interface SavedCluster {
  readonly connection: Pick<Connection, 'id' | 'name' | 'demo'>
  readonly glance: ConnectionSummary
}

/** The number on the app's icon. It leaves out the demo, and counts a cluster that is not readable once. */
export const countProblems = (saved: readonly SavedCluster[]): number =>
  saved
    .filter(({ connection }) => !connection.demo)
    .reduce(
      (sum, { glance }) =>
        sum + (getProblemCount(glance) || Number(getClusterStatus(glance).status === 'bad')),
      0,
    )

export function summarizeHealth(saved: readonly SavedCluster[]): HealthSummary {
  const clusters = saved
    .map(({ connection: { id, name, demo }, glance: summary }) => {
      const { status, word: statusLabel } = getClusterStatus(summary)
      // Ignore clusters that the user disconnected. Also ignore the demo cluster, because its problems are
      // intentional.
      const affectsHealth = !demo && (status !== 'idle' || isOffline(summary.link))
      return { id, label: `${name}: ${statusLabel}`, health: HEALTH_BY_STATUS[status], counts: affectsHealth }
    })
    .sort(
      (a, b) =>
        Number(b.counts) - Number(a.counts) ||
        HEALTH_ORDER.indexOf(a.health) - HEALTH_ORDER.indexOf(b.health),
    )
  const [worst] = clusters
  const healthy = clusters.filter(
    ({ counts: affectsHealth, health }) => affectsHealth && health === 'healthy',
  ).length
  return {
    worst: worst?.health ?? 'unknown',
    headline:
      worst?.health === 'healthy' && healthy > 1
        ? `${healthy} clusters are healthy`
        : (worst?.label ?? 'No clusters'),
    clusters: clusters.map(({ id, label }) => ({ id, label })),
  }
}
