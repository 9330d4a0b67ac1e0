// Rates how severe a service's problem is. Lists, health checks, alerts, badges and the REST API all use this
// function, so that they agree.
import { isJob, type Service } from '../model/swarm/service.ts'

export const TASK_PROBLEMS: readonly string[] = [
  'serviceDown',
  'serviceDegraded',
  'crashLooping',
  'updatePaused',
]

/** Whether a health finding reports a service's `reason`, as opposed to its data, sites or resource usage. */
export const isTaskProblem = ({ kind }: { readonly kind: string }): boolean => TASK_PROBLEMS.includes(kind)

/** Returns null if the service is healthy or is going through an expected change, such as an update. */
export function serviceSeverity({
  health,
  mode,
  running,
  overdue,
  reason,
}: Pick<Service, 'health' | 'mode' | 'running' | 'overdue'> & Partial<Pick<Service, 'reason'>>):
  | 'degraded'
  | 'critical'
  | null {
  if (health === 'crashLooping') return 'critical'
  // A failed job is not an outage.
  if (reason?.final === true) return 'degraded'
  // A service with no running tasks is critical, even during an update.
  if (!isJob({ mode }) && running === 0 && overdue > 0) return 'critical'
  return health === 'degraded' || health === 'paused' ? 'degraded' : null
}
