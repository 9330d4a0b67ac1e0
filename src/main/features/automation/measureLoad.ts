// Reads a service's load from the latest metrics, or says why that load cannot be trusted.
import type { ByLoad } from '../../../shared/model/automation.ts'
import { isLive } from '../../../shared/model/connection.ts'
import { oldMs, shareOf } from '../alerts/index.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { Measured } from '../metrics/index.ts'
import { roomFor } from '../services/index.ts'
import type { Load, Problem } from './deps.ts'
import { findService } from './findService.ts'
import { CLUSTER_UNREACHABLE } from './runner.ts'

interface Sources {
  readonly clusters: Pick<Clusters, 'picture' | 'completePicture'>
  readonly metrics: { latest(connectionId: string): Pick<Measured, 'at' | 'tasksOf'> | null }
}

/** Null if the service is scaled to 0, which a load rule leaves alone. */
export function measureLoad(
  { clusters, metrics }: Sources,
  connectionId: string,
  name: string,
  metric: ByLoad['figure'],
): Load | Problem | null {
  if (!isLive(clusters.picture(connectionId))) return CLUSTER_UNREACHABLE
  const stale: Problem = {
    code: 'staleData',
    text: `Not scaling, because there are no current metrics for ${name}. Check the connections to its nodes.`,
  }
  const state = clusters.completePicture(connectionId)
  if (state === null) return stale
  const service = findService(state, name)
  if (service?.mode.kind !== 'replicated')
    return { code: 'serviceMissing', text: `There is no replicated service ${name}` }
  if (service.mode.replicas === 0) return null
  // The load of tasks that are starting or stopping is misleading.
  if (service.health !== 'running')
    return { code: 'serviceUnsettled', text: `Not scaling until all tasks of ${name} are running` }
  const measured = metrics.latest(connectionId)
  if (measured === null || Date.now() - Date.parse(measured.at) > oldMs) return stale
  const { nodes, services, tasks } = state
  const shares = measured
    .tasksOf({ kind: 'service', id: service.id })
    .flatMap((task) => shareOf(service, task, nodes, metric) ?? [])
  if (shares.length === 0) return stale
  return {
    at: Date.parse(measured.at),
    percent: shares.reduce((sum, each) => sum + each, 0) / shares.length,
    replicas: service.mode.replicas,
    roomFor: (more) => roomFor(service, more, nodes, services, tasks.values()),
  }
}
