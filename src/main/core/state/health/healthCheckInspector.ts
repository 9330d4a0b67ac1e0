// Finds tasks stopped by a failed health check. If an unhealthy container exits with 0 when Docker stops
// it, its task is `complete` and has no error, like a finished migration. Only the container shows the cause.
import { z } from 'zod'
import { hasJobLabel, isJob, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { getRunMs, isTimer } from '#shared/services/taskExits.ts'
import type { Engine } from '../../docker/engine.ts'
import { list, numberOrZero, text } from '../../docker/fieldSchemas.ts'
import { inspectContainer, readContainerLogs } from '../../docker/api/containers.ts'
import { isNotFound } from '../../docker/notFound.ts'
import { newestPerSlot } from '../taskOrder.ts'
import { failsToResolveItself, isUnhealthy, PROBABLY_UNHEALTHY, UNHEALTHY } from './taskFailure.ts'
import { abortAfter, waitAtMost } from '#shared/util/withTimeout.ts'

export const INSPECT_TIMEOUT_MS = 8_000
const RETRY_DELAY_MS = 60_000
const MAX_CACHED_TASKS = 20_000
const MAX_OUTPUT_LENGTH = 500
const MAX_LOG_LINES = 10
/** Docker's default for Healthcheck.Retries. */
const DEFAULT_RETRIES = 3
const KILLED = 137

/** Docker sets `State.Health.Status` to `unhealthy` when any container stops. */
const containerRecord = z.object({
  Config: z.object({ Healthcheck: z.object({ Retries: numberOrZero }).nullish() }).nullish(),
  State: z.object({
    Health: z
      .object({
        Status: text,
        FailingStreak: numberOrZero,
        Log: list(z.object({ ExitCode: numberOrZero, Output: text })),
      })
      .nullish(),
  }),
})

interface Inspection {
  /** The task fields to replace. Null if the task is correct as Docker reports it. */
  correction: Partial<Task> | null
  /** Null once the first attempt has finished. */
  pending: Promise<void> | null
  retryAt: number
}

export interface InspectorDeps {
  nodeEngine(nodeId: string, signal: AbortSignal): Promise<Engine>
  /** Called if an inspection corrects a task of this service. */
  onCorrection(serviceId: string): void
}

/** Jobs are skipped, because Docker itself counts their completed tasks. */
export const findTasksToInspect = (service: Pick<Service, 'mode'>, tasks: readonly Task[]): Task[] =>
  isJob(service) ? [] : newestPerSlot(tasks.filter((task) => task.state === 'complete' || isUnhealthy(task)))

export class HealthCheckInspector {
  readonly #deps: InspectorDeps
  readonly #inspections = new Map<string, Inspection>()

  constructor(deps: InspectorDeps) {
    this.#deps = deps
  }

  /**
   * Marks the tasks that their health check stopped as failed, and adds the check's output. Never rejects.
   * @param waitMs how long to wait for the nodes. A later call returns the results that arrive after that.
   */
  async correct(service: Service, tasks: readonly Task[], waitMs: number): Promise<readonly Task[]> {
    const stopped = findTasksToInspect(service, tasks)
    if (stopped.length === 0) return tasks
    const pending = stopped.flatMap((task) => this.#start(service, task).pending ?? [])
    if (pending.length > 0) await waitAtMost(Promise.all(pending), waitMs)
    return tasks.map((task) => {
      const correction = this.#inspections.get(task.id)?.correction
      return correction ? { ...task, ...correction } : task
    })
  }

  /** Whether the task's container has yet to pass its first health check. False if that is unknown. */
  async isStarting({ nodeId, containerId, name }: Task): Promise<boolean> {
    const signal = abortAfter(INSPECT_TIMEOUT_MS)
    const container = await this.#deps
      .nodeEngine(nodeId ?? '', signal)
      .then((engine) =>
        inspectContainer(engine, containerId ?? '', signal, { about: `container of ${name}` }),
      )
      .catch(() => null)
    return containerRecord.safeParse(container).data?.State.Health?.Status === 'starting'
  }

  #start(service: Service, task: Task): Inspection {
    const known = this.#inspections.get(task.id)
    if (known !== undefined && Date.now() < known.retryAt) return known
    const inspection = known ?? { correction: null, pending: null, retryAt: 0 }
    inspection.retryAt = Infinity
    const finished = this.#update(inspection, service, task)
    if (known === undefined) inspection.pending = finished
    this.#inspections.set(task.id, inspection)
    const [oldest = ''] = this.#inspections.keys()
    if (this.#inspections.size > MAX_CACHED_TASKS) this.#inspections.delete(oldest)
    return inspection
  }

  async #update(inspection: Inspection, service: Service, task: Task): Promise<void> {
    const correction = await this.#inspect(service, task).catch((error: unknown) => {
      if (!isNotFound(error)) inspection.retryAt = Date.now() + RETRY_DELAY_MS
      return inferFromSpec(service, task)
    })
    const isChanged = correction?.error !== inspection.correction?.error
    inspection.correction = correction
    inspection.pending = null
    if (isChanged) this.#deps.onCorrection(service.id)
  }

  async #inspect(service: Service, task: Task): Promise<Inspection['correction']> {
    if (task.nodeId === null || task.containerId === null) return null
    const signal = abortAfter(INSPECT_TIMEOUT_MS)
    const engine = await this.#deps.nodeEngine(task.nodeId, signal)
    const { Config, State } = containerRecord.parse(
      await inspectContainer(engine, task.containerId, signal, { about: `container of ${task.name}` }),
    )
    const retries = Config?.Healthcheck?.Retries || DEFAULT_RETRIES
    const { FailingStreak: streak = 0, Log: log = [] } = State.Health ?? {}
    // A check that is running when its container stops is killed too, and Docker records that as a failure.
    const wasCutShort = log.at(-1)?.ExitCode === KILLED && log.at(-2)?.ExitCode !== KILLED
    if (!isUnhealthy(task) && streak - Number(wasCutShort) < retries) return null
    const check = (wasCutShort ? log.slice(0, -1) : log).findLast(({ ExitCode }) => ExitCode !== 0)
    const output = check?.Output.trim().slice(-MAX_OUTPUT_LENGTH) || 'no output'
    const request = { tail: MAX_LOG_LINES, about: `log of ${task.name}` }
    const tail = await readContainerLogs(engine, task.containerId, signal, request).catch(() => '')
    const lines = String(tail).split('\n')
    // The plain name does not count, because many programs print their name on every line.
    const cannotResolveReplicas = lines.some((line) => failsToResolveItself(line, service, ['tasks.']))
    return {
      phase: 'failed',
      error: task.error ?? UNHEALTHY,
      ...(cannotResolveReplicas && { cannotResolveReplicas }),
      ...(check !== undefined && { healthCheck: `exit ${check.ExitCode}: ${output}` }),
    }
  }
}

/**
 * The fallback if the container cannot be inspected. A service that defines a health check is meant to keep
 * running, so the check is the likely cause if the task lasted long enough to fail it.
 */
function inferFromSpec(service: Service, task: Task): Inspection['correction'] {
  const lifetimeMs = isTimer(service)
    ? getRunMs(service, task)
    : Date.parse(task.since) - Date.parse(task.createdAt)
  const isLikely = lifetimeMs >= (service.unhealthyAfterMs ?? Infinity) && !hasJobLabel(service)
  return task.state === 'complete' && isLikely ? { phase: 'failed', error: PROBABLY_UNHEALTHY } : null
}
