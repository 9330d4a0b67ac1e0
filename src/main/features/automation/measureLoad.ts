// Reads a service's load from the latest metrics. If the metrics are unreliable, returns the reason instead.
import type { ByLoad } from '#shared/state/automation.ts'
import { isLive } from '#shared/model/connection.ts'
import { MAX_METRICS_AGE_MS, getTaskUsagePercent } from '../alerts/index.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { MetricsSnapshot } from '../metrics/index.ts'
import { estimateCapacity } from '../services/index.ts'
import type { Load, RuleBlocker } from './deps.ts'
import { findService } from './findService.ts'
import { CLUSTER_UNREACHABLE } from './ruleRunner.ts'

interface Sources {
  readonly clusters: Pick<Clusters, 'snapshot' | 'fullSnapshot'>
  readonly metrics: { latest(connectionId: string): Pick<MetricsSnapshot, 'at' | 'tasksOf'> | null }
}

/** Returns null if the service is scaled to 0, because autoscaling ignores such services. */
export function measureLoad(
  { clusters, metrics }: Sources,
  connectionId: string,
  name: string,
  metric: ByLoad['figure'],
): Load | RuleBlocker | null {
  if (!isLive(clusters.snapshot(connectionId))) return CLUSTER_UNREACHABLE
  const stale: RuleBlocker = {
    code: 'staleData',
    text: `Not scaling, because there are no current metrics for ${name}. Check the connections to its nodes.`,
  }
  const state = clusters.fullSnapshot(connectionId)
  if (state === null) return stale
  const service = findService(state, name)
  if (service?.mode.kind !== 'replicated')
    return { code: 'serviceMissing', text: `There is no replicated service named ${name}` }
  if (service.mode.replicas === 0) return null
  // Wait until all tasks are running, because tasks that are starting or stopping distort the average.
  if (service.health !== 'running')
    return { code: 'serviceUnsettled', text: `Not scaling until all tasks of ${name} are running` }
  const measured = metrics.latest(connectionId)
  if (measured === null || Date.now() - Date.parse(measured.at) > MAX_METRICS_AGE_MS) return stale
  const { nodes, services, tasks } = state
  const percents = measured
    .tasksOf({ kind: 'service', id: service.id })
    .flatMap((task) => getTaskUsagePercent(service, task, nodes, metric) ?? [])
  if (percents.length === 0) return stale
  return {
    at: Date.parse(measured.at),
    percent: percents.reduce((sum, each) => sum + each, 0) / percents.length,
    replicas: service.mode.replicas,
    checkCapacity: (more) => estimateCapacity(service, more, nodes, services, tasks.values()),
  }
}
