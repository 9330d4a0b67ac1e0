// A rolling update or rollback. It replaces tasks slot by slot, monitors failures and reports the outcome.
import { NS_PER_MS } from '#shared/util/unitSizes.ts'
import { type DemoService, type DemoTask, isPastRunning } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'
import { isDirty } from './isTaskDirty.ts'
import { createTask, releaseTask, startTask, stopTask } from './taskLifecycle.ts'

const DEFAULT_MONITOR_MS = 5000
const RELEASE_POLL_MS = 100
/** After this long, a new task starts although the old one is still stopping. */
const OLD_TASK_TIMEOUT_MS = 60_000

export type RolloutEnd = { readonly kind: 'completed' } | { readonly kind: 'failed'; readonly taskId: string }

interface Replacement {
  readonly oldTasks: readonly DemoTask[]
  readonly task: DemoTask
}

/** Applies `UpdateConfig` (or `RollbackConfig`): parallelism, delay, order, monitor, failure ratio. */
export class Rollout {
  readonly #cluster: Cluster
  readonly #service: DemoService
  readonly #onEnd: (end: RolloutEnd) => void
  readonly #queue: string[]
  readonly #total: number
  readonly #parallelism: number
  readonly #delayMs: number
  readonly #monitorMs: number
  readonly #maxFailureRatio: number
  readonly #continuesOnFailure: boolean
  readonly #startFirst: boolean
  readonly #inProgress = new Map<string, Replacement>()
  readonly #updated = new Map<string, number>()
  readonly #failed = new Set<string>()
  #delayed = 0
  #isDone = false

  constructor(
    cluster: Cluster,
    service: DemoService,
    slotKeys: readonly string[],
    kind: 'update' | 'rollback',
    onEnd: (end: RolloutEnd) => void,
  ) {
    const policy = (kind === 'update' ? service.Spec.UpdateConfig : service.Spec.RollbackConfig) ?? {}
    this.#cluster = cluster
    this.#service = service
    this.#onEnd = onEnd
    this.#queue = [...slotKeys]
    this.#total = slotKeys.length
    // swarmkit updates one task at a time by default. A parallelism of 0 updates all tasks at once.
    const configured = policy.Parallelism ?? 1
    this.#parallelism = configured === 0 ? Math.max(1, slotKeys.length) : configured
    this.#delayMs = (policy.Delay ?? 0) / NS_PER_MS
    this.#monitorMs = policy.Monitor ? policy.Monitor / NS_PER_MS : DEFAULT_MONITOR_MS
    this.#maxFailureRatio = policy.MaxFailureRatio ?? 0
    this.#continuesOnFailure = policy.FailureAction === 'continue'
    this.#startFirst = policy.Order === 'start-first'
  }

  start(): void {
    this.#next()
  }

  cancel(): void {
    this.#isDone = true
    // As in swarmkit, a new task that waits for an old task to stop still starts.
    const release = (): void => {
      this.#releaseReplacements()
      if ([...this.#inProgress.values()].some(({ task }) => task.desired === 'ready'))
        this.#cluster.clock.after(RELEASE_POLL_MS, release)
    }
    if (this.#inProgress.size > 0) this.#cluster.clock.after(RELEASE_POLL_MS, release)
  }

  taskChanged(task: DemoTask): void {
    if (this.#isDone) return
    this.#countFailure(task)
    if (this.#isDone) return
    if (isPastRunning(task.state)) this.#releaseReplacements()
    const replacement = this.#inProgress.get(task.id)
    if (!replacement || (task.state !== 'running' && !isPastRunning(task.state))) return
    this.#inProgress.delete(task.id)
    if (this.#startFirst && task.state === 'running')
      for (const old of replacement.oldTasks) stopTask(this.#cluster, old, 'shutdown')
    if (this.#delayMs === 0 || this.#queue.length === 0) {
      this.#next()
      return
    }
    this.#delayed += 1
    this.#cluster.clock.after(this.#delayMs, () => {
      this.#delayed -= 1
      this.#next()
    })
  }

  #next(): void {
    while (!this.#isDone && this.#inProgress.size + this.#delayed < this.#parallelism) {
      const slotKey = this.#queue.shift()
      if (slotKey === undefined) break
      this.#replace(slotKey)
    }
    if (this.#isDone || this.#queue.length > 0 || this.#inProgress.size > 0 || this.#delayed > 0) return
    const complete = (): void => {
      if (this.#isDone) return
      this.#isDone = true
      this.#onEnd({ kind: 'completed' })
    }
    this.#cluster.clock.after(this.#continuesOnFailure ? 50 : this.#monitorMs, complete)
  }

  #replace(slotKey: string): void {
    const oldTasks = this.#cluster.updatableTasks(this.#service, slotKey)
    const [first] = oldTasks
    const isCurrent = oldTasks.every((old) => !isDirty(this.#cluster, this.#service, old))
    if (!first || isCurrent) return
    const task = createTask(this.#cluster, this.#service, {
      slot: first.slot,
      nodeId: first.slot === null ? first.nodeId : null,
      desired: this.#startFirst ? 'running' : 'ready',
    })
    this.#inProgress.set(task.id, { oldTasks, task })
    this.#updated.set(task.id, this.#cluster.clock.now())
    startTask(this.#cluster, task)
    if (!this.#startFirst) for (const old of oldTasks) stopTask(this.#cluster, old, 'shutdown')
    this.#cluster.clock.after(OLD_TASK_TIMEOUT_MS, () => releaseTask(this.#cluster, task))
    this.#releaseReplacements()
  }

  /** With stop-first, a new task may start once all old tasks in its slot have stopped. */
  #releaseReplacements(): void {
    for (const { oldTasks, task } of this.#inProgress.values())
      if (oldTasks.every((old) => isPastRunning(old.state))) releaseTask(this.#cluster, task)
  }

  #countFailure(task: DemoTask): void {
    const since = this.#updated.get(task.id)
    if (since === undefined || this.#failed.has(task.id)) return
    if (!['failed', 'rejected', 'complete'].includes(task.state)) return
    const startedAt = task.startedMs ?? this.#cluster.clock.now()
    if (this.#cluster.clock.now() - startedAt > this.#monitorMs) return
    this.#failed.add(task.id)
    if (this.#continuesOnFailure || this.#failed.size / this.#total <= this.#maxFailureRatio) return
    this.#isDone = true
    this.#onEnd({ kind: 'failed', taskId: task.id })
  }
}
