// After a start-first update, an old task runs until it exits or is killed. Its response proves nothing about the new
// version, so a site check first waits until no request can reach it.
import { DEFAULT_STOP_GRACE_MS, type Service } from '#shared/model/swarm/service.ts'
import { pause } from '#shared/util/pause.ts'
import type { DeployView } from './affectedSites.ts'

/** Covers the time that Traefik needs to list the services and to build its routes. */
export const REFRESH_MARGIN_MS = 2000
/** Docker sends SIGTERM a few seconds after it has taken a task out of service. */
const STOP_DELAY_MS = 4000
const MAX_STOP_GRACE_MS = 60_000
const POLL_INTERVAL_MS = 500

const hasOldTasks = ({ running, desired }: Service): boolean => running > desired
const usesVirtualIp = ({ labels }: Service): boolean =>
  Object.entries(labels).some(([key, value]) => /^traefik\.\w+\.lbswarm$/i.test(key) && value !== 'false')

/** @param refreshMs how long Traefik may take to drop a task */
export async function waitForOldTasks(
  view: DeployView,
  unchanged: readonly string[],
  refreshMs: number,
  readView: () => Promise<DeployView>,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = Date.now()
  const getRemainingMs = (service: Service): number => {
    if (!hasOldTasks(service) || unchanged.includes(service.id)) return 0
    // Through a virtual IP, another service or a proxy can keep a connection to the old task until it exits.
    const reachableMs =
      view.sites.some((site) => site.service.id === service.id) && !usesVirtualIp(service)
        ? Math.max(refreshMs, REFRESH_MARGIN_MS)
        : STOP_DELAY_MS + Math.min(service.stopGraceMs ?? DEFAULT_STOP_GRACE_MS, MAX_STOP_GRACE_MS)
    // Docker completes an update one monitor period after it has taken the last old task out of service.
    const elapsedMs = service.update.state === 'completed' ? (view.monitorMs?.get(service.id) ?? 0) : 0
    return startedAt + reachableMs - elapsedMs - Date.now()
  }
  for (let { services } = view; !signal.aborted; { services } = await readView()) {
    const remainingMs = Math.max(0, ...services.map(getRemainingMs))
    if (remainingMs > 0) await pause(Math.min(remainingMs, POLL_INTERVAL_MS), signal)
    if (remainingMs <= POLL_INTERVAL_MS) return
  }
}
