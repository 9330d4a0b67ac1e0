// A service that was running, and has had no running task for three minutes, is down. This rule limits the grace
// periods of `replicas.ts`, which add up. A repeated outage gets only 30 seconds. Deploys do not use this module.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { DEFAULT_STOP_GRACE_MS, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isExpectedExit, isUnexpectedExit } from '#shared/services/taskExits.ts'
import {
  DEFAULT_HEALTH_CHECK_MS,
  getEarliestStart,
  hasExited,
  START_GRACE_MS,
  type Replica,
} from './replicas.ts'
import type { Exits } from './restarts.ts'

export const MAX_DOWNTIME_MS = 3 * 60_000
/** Unplanned outages add up if one starts within this time after the end of another. */
export const REPEAT_WINDOW_MS = 15 * 60_000

export interface Downtime {
  readonly since: string
  readonly isOverdue: boolean
  /** Whether a crash took the last running task. */
  readonly isCrash: boolean
  /** What the newest task is doing, such as `still pulling its image`. */
  readonly progress: string | null
  /** Whether every replica waits for the health check of its first new task. */
  readonly isFirstAttempt: boolean
}

/**
 * Returns null while the service is down for lack of a node, during its first deploy, and if a one-time task runs again.
 * The third argument is the previous result, because Swarm prunes the tasks that show when and why the downtime began.
 * @param replicas the replicas that should be running, of a service without a running task
 */
export function measureDowntime(
  service: Service,
  replicas: readonly Replica[],
  { notRunningSince: knownSince, crashDowntime }: Pick<Service, 'notRunningSince' | 'crashDowntime'>,
  { nodes, exits, now }: { nodes: ReadonlyMap<string, SwarmNode>; exits: Exits; now: number },
): Downtime | null {
  if (replicas.every(({ state, newest }) => state === 'failing' && newest.phase === 'pending')) return null
  const starts = replicas.map((replica) => readStart(service, replica))
  const isFirstDeploy =
    starts.every(({ lastRun }) => lastRun === undefined) &&
    starts.some(({ beganAt }) => beganAt - Date.parse(service.createdAt) < START_GRACE_MS)
  if (isFirstDeploy && knownSince === undefined) return null
  if (service.restart !== 'any' && starts.every(({ lastRun }) => isExpectedExit(service, lastRun)))
    return null
  const times = starts.map(({ lastRun, beganAt, newest, failures }) => {
    if (knownSince !== undefined) return Math.max(Date.parse(knownSince), lastRun ? beganAt : 0)
    // The first attempt may have waited for its node to return.
    const returnedAt = Date.parse(nodes.get(newest.nodeId ?? '')?.updatedAt ?? '') || 0
    return failures.length > 0 ? beganAt : Math.max(beganAt, Math.min(returnedAt, Date.parse(newest.since)))
  })
  const since = times.reduce((a, b) => Math.max(a, b))
  const { lastRun } = starts.reduce((a, b) => (b.beganAt > a.beganAt ? b : a))
  const isCrash = lastRun
    ? isUnexpectedExit(service, lastRun) && !exits.byEngine.has(lastRun.id)
    : crashDowntime?.endedAt === null
  const limitMs = isCrash && crashDowntime?.pastMs ? START_GRACE_MS : MAX_DOWNTIME_MS
  return {
    since: new Date(since).toISOString(),
    isOverdue: starts.every((start) => now - since >= limitMs + getExtraMs(service, start, since)),
    isCrash,
    isFirstAttempt: starts.every(({ newest, failures }) => newest.state === 'starting' && !failures[0]),
    progress: starts.map(describeProgress).find((text) => text !== null) ?? null,
  }
}

/** Adds the last outage to the total once a task has started, and drops a total that is too old. */
export function addUpCrashDowntime(previous: Service | undefined, tasks: readonly Task[], now: number) {
  const { notRunningSince: from = '', crashDowntime: known } = previous ?? {}
  if (known === undefined) return undefined
  if (known.endedAt !== null) return now - Date.parse(known.endedAt) < REPEAT_WINDOW_MS ? known : undefined
  const [endedAt] = tasks.flatMap(({ startedAt: at }) => (at !== null && at > from ? at : [])).sort()
  return endedAt ? { pastMs: known.pastMs + Date.parse(endedAt) - Date.parse(from), endedAt } : known
}

type Start = ReturnType<typeof readStart>

/** Reads a replica's attempts to start since its last running task. */
function readStart(service: Service, { tasks, newest }: Replica) {
  const lastRun = tasks.find(hasRun)
  const attempts = lastRun === undefined ? tasks : tasks.slice(0, tasks.indexOf(lastRun))
  const first = attempts.at(-1) ?? newest
  const dueAt = getEarliestStart(service, first, isExpectedExit(service, lastRun) ? lastRun : undefined)
  const beganAt = Math.max(dueAt, lastRun === undefined ? 0 : Date.parse(lastRun.since))
  return { newest, lastRun, beganAt, failures: attempts.filter(hasExited) }
}

/**
 * Docker does not record whether a task was ever running. A failed task was if its message is still `started`. A task
 * that was shut down is assumed to have run if it had a container and existed for over three minutes.
 */
const hasRun = ({ state, message, startedAt, containerId, createdAt, since }: Task): boolean =>
  startedAt !== null ||
  state === 'running' ||
  state === 'complete' ||
  (state === 'failed' && message === 'started') ||
  (state === 'shutdown' &&
    containerId !== null &&
    Date.parse(since) - Date.parse(createdAt) > MAX_DOWNTIME_MS)

/** The first attempt after a planned stop also gets the periods that the service declares. */
function getExtraMs(service: Service, { newest, lastRun, failures }: Start, since: number): number {
  const isPlanned =
    lastRun === undefined
      ? Date.parse(newest.createdAt) < Math.min(since, Date.parse(service.updatedAt)) + START_GRACE_MS
      : lastRun.state !== 'failed' && lastRun.state !== 'complete'
  if (!isPlanned || failures.length > 0) return 0
  const { stopGraceMs = DEFAULT_STOP_GRACE_MS, startPeriodMs = 0 } = service
  // A long interval or many retries give a task time to start, just as a start period does.
  const startMs = Math.max(startPeriodMs, service.healthCheckMs - DEFAULT_HEALTH_CHECK_MS)
  return (lastRun?.phase === 'stopping' ? stopGraceMs : 0) + (newest.state === 'starting' ? startMs : 0)
}

function describeProgress({ newest, failures }: Start): string | null {
  // Swarm retries a rejected task within seconds, and the rejection explains more.
  if (failures[0]?.state === 'rejected') return null
  if (newest.state === 'preparing') return 'still pulling its image'
  if (newest.state !== 'starting') return null
  return failures.length > 1 ? `not healthy after ${failures.length} attempts` : 'not healthy yet'
}
