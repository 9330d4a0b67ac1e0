// Runs the tasks of one service as Swarm's orchestrator and agents do, and shows only what Docker's API shows.
// Times are in seconds. It has no scheduler, and no automatic rollback.
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { normalizeTask } from '#core/state/records/taskRecord.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task, TaskState } from '#shared/model/swarm/task.ts'

export interface ModelSpec {
  readonly isGlobal: boolean
  readonly replicas: number
  readonly restart: Service['restart']
  readonly delay: number
  /** 0 means no limit. */
  readonly maxAttempts: number
  /** Null without a health check. */
  readonly startPeriod: number | null
  /** Checks are 30 seconds apart. */
  readonly retries?: number
  readonly stopGrace: number
  readonly isStartFirst: boolean
  readonly hasPort: boolean
  readonly isCron: boolean
  readonly historyLimit: number
}

/** How long each step of a new task takes. */
export interface Behavior {
  readonly pull: number
  readonly start: number
  readonly run: number
  readonly stop: number
  readonly exitCode: number
  readonly isRejected?: boolean
}

interface ModelTask {
  readonly id: string
  readonly slot: number
  readonly version: number
  readonly createdAt: number
  readonly behavior: Behavior
  state: TaskState
  since: number
  desired: TaskState
  /** When a held task starts at the latest, or when a stopping task exits. */
  dueAt: number
  waitsFor?: ModelTask
  message: string
  error?: string
  exitCode?: number
}

const CHECK_INTERVAL = 30
const OLD_TASK_TIMEOUT = 60
const isOver = ({ state }: ModelTask): boolean =>
  ['complete', 'failed', 'rejected', 'shutdown'].includes(state)

export class ServiceModel {
  readonly name: string
  readonly spec: ModelSpec
  behavior: Behavior
  readonly #epochMs = Date.now()
  #now = 0
  #tasks: ModelTask[] = []
  #taskCount = 0
  #replicas = 0
  #version = 0
  #updatedAt = 0
  #update: { State: string; StartedAt: string; Message?: string } | undefined
  readonly #restarts = new Map<number, number>()

  constructor(name: string, spec: ModelSpec, behavior: Behavior) {
    this.name = name
    this.spec = spec
    this.behavior = behavior
    this.scale(spec.replicas)
  }

  get running(): number {
    return this.#tasks.filter(({ state }) => state === 'running').length
  }

  /** Swarm deletes the history of a slot that is scaled away. */
  scale(replicas: number): void {
    this.#tasks = this.#tasks.filter(({ slot }) => slot <= replicas)
    for (let slot = this.#replicas + 1; slot <= replicas; slot++) this.#create(slot, 0)
    this.#replicas = replicas
    this.#updatedAt = this.#now
  }

  /** Replaces all tasks at once, as with a parallelism of 0. */
  update(): void {
    this.#version += 1
    this.#restarts.clear()
    this.#update = { State: 'updating', StartedAt: this.#format(this.#now) }
    this.#updatedAt = this.#now
    for (let slot = 1; slot <= this.#replicas; slot++) {
      const old = this.spec.isStartFirst ? undefined : this.#stopOutdated(slot)
      const task = this.#create(slot, old ? OLD_TASK_TIMEOUT : 0)
      if (old) task.waitsFor = old
    }
  }

  kill(exitCode: number): void {
    for (const task of this.#tasks) if (task.state === 'running') this.#exit(task, exitCode)
  }

  tick(): void {
    this.#now += 1
    for (const task of this.#tasks)
      if (!isOver(task)) this.#advance(task)
      else if (task.desired !== 'shutdown' && this.#now >= task.dueAt) this.#restart(task)
    const isUpdated = (task: ModelTask) =>
      task.version < this.#version || (task.state === 'running' && this.#now - task.since >= 5)
    if (this.#update?.State === 'updating' && this.#tasks.every(isUpdated)) this.#endUpdate('completed', '')
  }

  read(): { service: Service; tasks: Task[] } {
    const { spec, name } = this
    const service = normalizeService({
      ID: name,
      Version: { Index: this.#updatedAt },
      CreatedAt: this.#format(0),
      UpdatedAt: this.#format(this.#updatedAt),
      UpdateStatus: this.#update,
      ServiceStatus: { RunningTasks: this.running, DesiredTasks: this.#replicas },
      Endpoint: { Ports: spec.hasPort ? [{ TargetPort: 80, PublishedPort: 80 }] : [] },
      Spec: {
        Name: name,
        Labels: spec.isCron ? { 'swarm.cronjob.schedule': '* * * * *' } : {},
        Mode: spec.isGlobal ? { Global: {} } : { Replicated: { Replicas: this.#replicas } },
        TaskTemplate: {
          RestartPolicy: { Condition: spec.restart, Delay: spec.delay * 1e9, MaxAttempts: spec.maxAttempts },
          ContainerSpec: {
            Image: 'web:1.0',
            StopGracePeriod: spec.stopGrace * 1e9,
            Healthcheck:
              spec.startPeriod === null
                ? null
                : { Test: ['CMD', 'check'], StartPeriod: spec.startPeriod * 1e9, Retries: spec.retries },
          },
        },
      },
    })
    const records = this.#tasks.map((task) => ({
      ID: task.id,
      Version: { Index: task.since },
      ServiceID: name,
      Slot: spec.isGlobal ? null : task.slot,
      NodeID: `w${task.slot}`,
      CreatedAt: this.#format(task.createdAt),
      DesiredState: task.desired,
      Status: {
        Timestamp: this.#format(task.since),
        State: task.state,
        Message: task.message,
        Err: task.error,
        ContainerStatus:
          task.message === 'preparing' ? null : { ContainerID: task.id, ExitCode: task.exitCode },
      },
    }))
    const names = { service: () => service, nodeName: String }
    return { service, tasks: records.flatMap((each) => normalizeTask(each, names) ?? []) }
  }

  #create(slot: number, delay: number): ModelTask {
    const task: ModelTask = {
      id: `${this.name}t${this.#taskCount++}`,
      slot,
      version: this.#version,
      createdAt: this.#now,
      behavior: this.behavior,
      state: 'preparing',
      message: 'preparing',
      since: this.#now,
      desired: delay > 0 ? 'ready' : 'running',
      dueAt: this.#now + delay,
    }
    const { maxAttempts, historyLimit } = this.spec
    const all = [task, ...this.#tasks]
    const old = all
      .filter((each) => each.slot === slot)
      .slice(maxAttempts > 0 ? maxAttempts + 1 : historyLimit)
    this.#tasks = all.filter((each) => !isOver(each) || !old.includes(each))
    return task
  }

  #advance(task: ModelTask): void {
    const { pull, start, run, exitCode, isRejected } = task.behavior
    const { startPeriod, retries = 3 } = this.spec
    const age = this.#now - task.since
    const isDue = this.#now >= task.dueAt
    if (task.desired === 'ready' && (isDue || (task.waitsFor && isOver(task.waitsFor)))) {
      task.desired = 'running'
      task.dueAt = this.#now
    }
    if (task.desired === 'shutdown') {
      if (isDue) this.#set(task, 'shutdown', { message: 'shutdown' })
    } else if (task.state === 'preparing' && age >= pull) {
      if (isRejected) this.#set(task, 'rejected', { error: 'No such image: web:1.0' })
      else this.#set(task, 'ready', { message: 'prepared' })
    } else if (task.state === 'ready' && task.desired === 'running') {
      this.#set(task, 'starting', { message: 'starting' })
    } else if (task.state === 'starting' && age >= start) {
      this.#set(task, 'running', { message: 'started' })
      this.#stopOutdated(task.slot)
    } else if (task.state === 'starting' && age >= (startPeriod ?? Infinity) + retries * CHECK_INTERVAL) {
      this.#set(task, 'failed', { error: 'dockerexec: unhealthy container' })
    } else if (task.state === 'running' && age >= run) this.#exit(task, exitCode)
  }

  #restart(task: ModelTask): void {
    const { restart, maxAttempts, delay } = this.spec
    task.desired = 'shutdown'
    if (this.#update?.State === 'updating' && task.version === this.#version)
      this.#endUpdate('paused', `update paused due to failure or early termination of task ${task.id}`)
    const count = this.#restarts.get(task.slot) ?? 0
    if (restart === 'none' || (restart === 'on-failure' && task.state === 'complete')) return
    if (maxAttempts > 0 && count >= maxAttempts) return
    this.#restarts.set(task.slot, count + 1)
    this.#create(task.slot, delay)
  }

  #stopOutdated(slot: number): ModelTask | undefined {
    const old = this.#tasks.find(
      (task) => task.slot === slot && task.version < this.#version && task.desired !== 'shutdown',
    )
    const stop = old?.state === 'running' ? Math.min(old.behavior.stop, this.spec.stopGrace) : 0
    return old && Object.assign(old, { desired: 'shutdown', dueAt: this.#now + stop })
  }

  #exit(task: ModelTask, exitCode: number): void {
    if (exitCode === 0) this.#set(task, 'complete', { message: 'finished' })
    else this.#set(task, 'failed', { exitCode, error: `task: non-zero exit (${exitCode})` })
  }

  #set(task: ModelTask, state: TaskState, fields: Partial<ModelTask>): void {
    Object.assign(task, { state, since: this.#now }, fields)
  }

  #endUpdate(State: string, Message: string): void {
    this.#update &&= { ...this.#update, State, Message }
    this.#updatedAt = this.#now
  }

  #format(seconds: number): string {
    return new Date(this.#epochMs + seconds * 1000).toISOString()
  }
}
