// How serious the state of a service is. Lists, findings, alerts, badges and REST all follow from this.
import { isJob, type Service } from '../model/service.ts'

/** null: well, or changing on purpose. */
export function serviceSeverity({
  health,
  mode,
  running,
  overdue,
}: Pick<Service, 'health' | 'mode' | 'running' | 'overdue'>): 'degraded' | 'critical' | null {
  if (health === 'crashLooping') return 'critical'
  // An update that leaves nothing running is as bad as any other cause.
  if (!isJob({ mode }) && running === 0 && overdue > 0) return 'critical'
  return health === 'degraded' || health === 'paused' ? 'degraded' : null
}
