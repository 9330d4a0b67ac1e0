// Decides whether a task's exit is part of its service's normal work. Swarm has no timers, so people build them
// from a restart delay, and many queue workers exit regularly to release memory.
import { DEFAULT_RESTART_DELAY_MS, hasJobLabel, isJob, type Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'
import { DAY_MS } from '../util/unitSizes.ts'

export type ExitRules = Pick<
  Service,
  | 'mode'
  | 'restart'
  | 'restartDelayMs'
  | 'ports'
  | 'labels'
  | 'hasContainerRouters'
  | 'database'
  | 'healthCheckMs'
>

/** Exit code 0 counts as a crash if neither the run nor the restart delay is longer than this. */
const MIN_CYCLE_MS = 30_000
export const PULL_GRACE_MS = 10 * 60_000
const ROUTE_LABEL = /^(?:traefik\.(?:(?:http|tcp|udp)\.routers|frontend)\.|caddy(?:_\d+)?$)/

/** Clients expect such a service to run all the time. */
export const isServer = ({ ports, labels, hasContainerRouters, database }: ExitRules): boolean =>
  !hasJobLabel({ labels }) &&
  (ports.length > 0 ||
    hasContainerRouters === true ||
    Boolean(database?.mount) ||
    (labels['traefik.enable'] !== 'false' && Object.keys(labels).some((key) => ROUTE_LABEL.test(key))))

export const getRestartDelayMs = (service: ExitRules): number =>
  service.restartDelayMs ?? DEFAULT_RESTART_DELAY_MS

export const hasLongRestartDelay = (service: ExitRules): boolean => getRestartDelayMs(service) > MIN_CYCLE_MS

export const isTimer = (service: ExitRules): boolean =>
  service.restart === 'any' && hasLongRestartDelay(service) && !isJob(service) && !isServer(service)

/** Except in a timer, a health check also marks a server, although workers and migrations can have one too. */
export const hasHealthCheck = (service: ExitRules): boolean =>
  service.healthCheckMs > 0 && !hasJobLabel(service) && !isTimer(service)

/** How long an exited task ran. Swarm creates a task before its restart delay, and does not record its start. */
export function getRunMs(service: ExitRules, { createdAt, startedAt, since }: Task): number {
  const lifetimeMs = Date.parse(since) - Date.parse(startedAt ?? createdAt)
  const delayMs = startedAt === null && service.restart === 'any' ? getRestartDelayMs(service) : 0
  return lifetimeMs >= delayMs ? lifetimeMs - delayMs : lifetimeMs
}

/** Whether the task failed, or exited with 0 although it is meant to keep running. */
export function isUnexpectedExit(service: ExitRules, task: Task): boolean {
  if (task.phase !== 'complete') return task.phase === 'failed'
  if (isJob(service) || isTimer(service)) return false
  const runMs = getRunMs(service, task)
  if (service.restart === 'any') return runMs <= MIN_CYCLE_MS || isServer(service)
  // A migration that shares its app's health check never passes it. If the task was not seen running, only its
  // age shows that it did pass.
  const wasHealthy =
    hasHealthCheck(service) && (task.startedAt !== null || runMs > PULL_GRACE_MS + service.healthCheckMs)
  // Many servers exit with 0 when their node shuts down, and Swarm then does not restart them.
  return !hasJobLabel(service) && runMs > (isServer(service) || wasHealthy ? MIN_CYCLE_MS : DAY_MS)
}

export const isExpectedExit = (service: ExitRules, task: Task | undefined): boolean =>
  task?.phase === 'complete' && !isUnexpectedExit(service, task)
