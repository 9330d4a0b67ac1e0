// Decides which services need their tasks polled. Swarm emits no task events, and polling all tasks would
// overload the managers. So each poll covers the changed, unstable and watched services, plus one stable
// service in rotation.
import type { Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { remembered } from '../../../../shared/util/remembered.ts'
import { mostInBatches } from '../read/tasksOf.ts'

/** After a change, a service is included in every poll for this long. */
const closely = 5_000
/** The longest poll interval for an unstable service whose tasks are not changing. */
const patient = 4_000
/** Excludes the one stable service. Keeps an unhealthy cluster from being read all at once. */
const atMost = mostInBatches - 1

interface Entry {
  readAt: number
  /** Consecutive polls without a change. */
  quiet: number
  closelyUntil: number
  /** Changed and not polled since. With many changes, this can outlast the fast-polling period. */
  isOwed: boolean
}

export class TaskAgenda {
  readonly #entries = new Map<string, Entry>()
  readonly #held = new Map<string, number>()

  /** Marks a service as changed: it is polled now, and frequently for a while. Times are in milliseconds. */
  touch(id: string, now: number): void {
    const entry = this.#entry(id)
    entry.quiet = 0
    entry.isOwed = true
    entry.closelyUntil = now + closely
    entry.readAt = Math.min(entry.readAt, now - closely)
  }

  /** Includes a watched service in every poll. Each call needs a matching `release`. */
  hold(id: string): void {
    this.#held.set(id, (this.#held.get(id) ?? 0) + 1)
  }

  release(id: string): void {
    const left = (this.#held.get(id) ?? 0) - 1
    if (left > 0) this.#held.set(id, left)
    else this.#held.delete(id)
  }

  /** Records a finished poll. */
  done(id: string, now: number, changed: boolean): void {
    const entry = this.#entry(id)
    entry.readAt = now
    entry.isOwed = false
    entry.quiet = changed ? 0 : entry.quiet + 1
  }

  forget(id: string): void {
    this.#entries.delete(id)
  }

  /** The service ids to poll now, least recently polled first, plus one stable service. */
  next(
    services: ReadonlyMap<string, Service>,
    tasksOf: (id: string) => readonly Task[] | undefined,
    now: number,
  ): string[] {
    const due: { id: string; readAt: number }[] = []
    let settled: { id: string; readAt: number } | null = null
    for (const service of services.values()) {
      const { id } = service
      const entry = this.#entry(id)
      const { readAt } = entry
      if (this.#held.has(id) || entry.isOwed || entry.closelyUntil > now) due.push({ id, readAt })
      else if (isUnsettled(service, tasksOf(id))) {
        if (now - readAt >= waitOf(entry.quiet)) due.push({ id, readAt })
      } else if (settled === null || readAt < settled.readAt) settled = { id, readAt }
    }
    due.sort((a, b) => a.readAt - b.readAt)
    const ids = due.slice(0, atMost).map((each) => each.id)
    return settled === null ? ids : [...ids, settled.id]
  }

  /** Whether any service needs fast polling. */
  isBusy(now: number): boolean {
    if (this.#held.size > 0) return true
    for (const entry of this.#entries.values()) if (entry.closelyUntil > now) return true
    return false
  }

  #entry(id: string): Entry {
    const known = this.#entries.get(id)
    if (known !== undefined) return known
    const entry = { readAt: 0, quiet: 0, closelyUntil: 0, isOwed: false }
    this.#entries.set(id, entry)
    return entry
  }
}

/** Whether the service's tasks may change without a Docker event. @param tasks undefined if not loaded */
export const isUnsettled = remembered((service: Service, tasks: readonly Task[] | undefined): boolean => {
  if (['updating', 'rollingBack', 'degraded', 'starting', 'crashLooping'].includes(service.health))
    return true
  if (tasks === undefined) return false
  if (tasks.some((task) => ['starting', 'stopping', 'pending'].includes(task.phase))) return true
  return tasks.filter((task) => task.phase === 'running').length !== service.running
})

const waitOf = (quiet: number): number => (quiet < 3 ? 0 : Math.min(patient, 1000 * (quiet - 2)))
