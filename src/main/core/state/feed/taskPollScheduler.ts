// Decides which services need their tasks polled. Swarm emits no task events, and polling all tasks would
// overload the managers. So each poll covers the changed, unstable and watched services, plus one stable
// service in rotation.
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import { MAX_BATCHED_SERVICES } from '../read/tasksByService.ts'

/** After a change, a service is included in every poll for this long. */
const FAST_POLL_PERIOD_MS = 5_000
/** The longest poll interval for a service that is unstable but whose tasks have stopped changing. */
const MAX_UNSTABLE_INTERVAL_MS = 4_000
/**
 * Limits the size of a poll if many services are unhealthy. The `- 1` leaves room for the one stable service
 * that is added to every poll.
 */
const MAX_SERVICES_PER_POLL = MAX_BATCHED_SERVICES - 1

interface Entry {
  readAt: number
  /** Consecutive polls without a change. */
  unchangedPolls: number
  fastPollUntil: number
  /** True if the service has changed. Stays set until a poll finds its tasks unchanged. */
  isDirty: boolean
}

export class TaskPollScheduler {
  readonly #entries = new Map<string, Entry>()
  readonly #watchCounts = new Map<string, number>()

  /** Marks a service as changed: it is polled now, and frequently for a while. Times are in milliseconds. */
  touch(id: string, now: number): void {
    const entry = this.#entry(id)
    entry.unchangedPolls = 0
    entry.isDirty = true
    entry.fastPollUntil = now + FAST_POLL_PERIOD_MS
    entry.readAt = Math.min(entry.readAt, now - FAST_POLL_PERIOD_MS)
  }

  /** Includes a watched service in every poll. Each call to `hold` needs a matching call to `release`. */
  hold(id: string): void {
    this.#watchCounts.set(id, (this.#watchCounts.get(id) ?? 0) + 1)
  }

  release(id: string): void {
    const remaining = (this.#watchCounts.get(id) ?? 0) - 1
    if (remaining > 0) this.#watchCounts.set(id, remaining)
    else this.#watchCounts.delete(id)
  }

  /** Records a finished poll. */
  done(id: string, now: number, changed: boolean): void {
    const entry = this.#entry(id)
    entry.readAt = now
    // A task that has just started may exit before Docker's replica counts are read. They would then show no change.
    entry.isDirty = changed
    entry.unchangedPolls = changed ? 0 : entry.unchangedPolls + 1
  }

  forget(id: string): void {
    this.#entries.delete(id)
  }

  /** Returns the services that are due for a poll, least recently polled first, plus one stable service. */
  next(
    services: ReadonlyMap<string, Service>,
    tasksOf: (id: string) => readonly Task[] | undefined,
    now: number,
    includeStable = true,
  ): string[] {
    const due: { id: string; readAt: number }[] = []
    let stable: { id: string; readAt: number } | null = null
    for (const service of services.values()) {
      const { id } = service
      const entry = this.#entry(id)
      const { readAt } = entry
      if (this.#watchCounts.has(id) || entry.isDirty || entry.fastPollUntil > now) due.push({ id, readAt })
      else if (isUnstable(service, tasksOf(id))) {
        if (now - readAt >= getBackoffMs(entry.unchangedPolls)) due.push({ id, readAt })
      } else if (stable === null || readAt < stable.readAt) stable = { id, readAt }
    }
    due.sort((a, b) => a.readAt - b.readAt)
    const ids = due.slice(0, MAX_SERVICES_PER_POLL).map((each) => each.id)
    return stable === null || !includeStable ? ids : [...ids, stable.id]
  }

  isDirty(id: string): boolean {
    return this.#entries.get(id)?.isDirty === true
  }

  /** Whether any service needs fast polling. */
  isBusy(now: number): boolean {
    if (this.#watchCounts.size > 0) return true
    for (const entry of this.#entries.values()) if (entry.fastPollUntil > now) return true
    return false
  }

  #entry(id: string): Entry {
    const existing = this.#entries.get(id)
    if (existing !== undefined) return existing
    const entry = { readAt: 0, unchangedPolls: 0, fastPollUntil: 0, isDirty: false }
    this.#entries.set(id, entry)
    return entry
  }
}

/**
 * Whether the service's tasks may change without a Docker event.
 * @param tasks undefined if not loaded
 */
export const isUnstable = memoize((service: Service, tasks: readonly Task[] | undefined): boolean => {
  if (['updating', 'rollingBack', 'degraded', 'starting', 'crashLooping'].includes(service.health))
    return true
  if (tasks === undefined) return false
  if (tasks.some((task) => ['starting', 'stopping', 'pending'].includes(task.phase))) return true
  return tasks.filter((task) => task.phase === 'running').length !== service.running
})

const getBackoffMs = (unchangedPolls: number): number =>
  unchangedPolls < 3 ? 0 : Math.min(MAX_UNSTABLE_INTERVAL_MS, 1000 * (unchangedPolls - 2))
