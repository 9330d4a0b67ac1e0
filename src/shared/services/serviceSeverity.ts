// Computes how severe a service's problem is. Lists, findings, alerts, badges and the REST API all use this result.
import { isJob, type Service } from '../model/service.ts'

/** Returns null if the service is healthy or in an intentional transition. */
export function serviceSeverity({
  health,
  mode,
  running,
  overdue,
}: Pick<Service, 'health' | 'mode' | 'running' | 'overdue'>): 'degraded' | 'critical' | null {
  if (health === 'crashLooping') return 'critical'
  // Having no running tasks is critical even during an update.
  if (!isJob({ mode }) && running === 0 && overdue > 0) return 'critical'
  return health === 'degraded' || health === 'paused' ? 'degraded' : null
}
