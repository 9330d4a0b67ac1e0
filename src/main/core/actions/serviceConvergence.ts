// Decides whether a service change has converged, as `docker service update` does. Uses Docker's update status
// if there is one. Otherwise, every up-to-date task must keep running, or complete if the service runs once.
import { isDeepStrictEqual } from 'node:util'
import { at, numberOf } from '../../../shared/util/json.ts'
import { ignoresStartInterval, type SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { endedWell } from '../state/health/endedWell.ts'
import { placeOf } from '../state/taskOrder.ts'
import { formatTimeout, STALL_TIMEOUT_MS } from './deadlines.ts'
import { StallTimer, type Sighting } from './sighting.ts'
import { describeDownNodes, failureOf, onNodes, troubleOf } from './troubleInWords.ts'

/** The result of one poll: the service and the tasks of its current spec. */
export interface ServiceLook {
  readonly service: Pick<Service, 'mode' | 'restart' | 'constraints' | 'ports' | 'update'>
  /** The raw spec, to detect changes by someone else. */
  readonly spec: unknown
  readonly tasks: readonly Task[]
  /** If the update is paused or rolling back: all tasks, regardless of their spec. */
  readonly tried: readonly Task[]
  readonly nodes: ReadonlyMap<
    string,
    Pick<SwarmNode, 'hostname' | 'state'> & Partial<Pick<SwarmNode, 'engineVersion'>>
  >
  /** From UpdateConfig: how long tasks are monitored for failure, and the delay between update batches. */
  readonly monitorMs: number
  readonly delayMs: number
  readonly nowMs: number
}

/** The operation fails after this many failures in one slot. Docker itself keeps retrying. */
const failuresPerPlace = 3
/** How long Docker has to replace a failed task. */
const abandonedMs = 15_000
/** Tasks must keep running for at least this long, even if the monitor period is shorter. */
const steadyMs = 3000
const steadyAfterFailureMs = 10_000
const byHand = /manually requested rollback/i

type Counted = Pick<Sighting, 'progress' | 'log'> & {
  readonly why: string | null
  readonly settled: boolean
  /** Time since the last progress. */
  readonly idleMs: number
  readonly runningTasks: string
  /** Slots whose task completed and will not be restarted. */
  readonly ended: ReadonlySet<string>
  /** Follows the count, as in `2 of 3 running`. */
  readonly does: string
}

/** Whether `tried` is needed: after a rollback, the failed task does not have the current spec. */
export const hasTurnedBack = ({ update }: Pick<Service, 'update'>): boolean =>
  update.state === 'paused' || update.state.startsWith('rollback')

/** Tracks a change across polls. `rollback`: the user requested a rollback. */
export class ServiceConvergence {
  readonly #rollback: boolean
  #spec: unknown = undefined
  #settledSince: number | null = null
  #settledTasks = ''
  readonly #stall = new StallTimer()
  #abandonedSince: number | null = null
  readonly #old = new Set<string>()
  readonly #failed = new Map<string, Task>()
  #update = ''
  #cause: string | null = null

  constructor(rollback: boolean) {
    this.#rollback = rollback
  }

  /** Call after a lost connection, so that the outage does not count as time without progress. */
  resume(nowMs: number): void {
    this.#stall.skipTo(nowMs)
    this.#settledSince = null
  }

  look(look: ServiceLook): Sighting {
    if (this.#spec === undefined) this.#begin(look)
    const counted = this.#count(look)
    const seen = this.#evaluate(look, counted)
    const timeoutMs = STALL_TIMEOUT_MS + this.#stall.pullMs + look.monitorMs + look.delayMs
    if (seen.state !== 'running' || counted.idleMs < timeoutMs) return seen
    return ended(
      'failed',
      counted,
      `No progress for ${formatTimeout(timeoutMs)}: ${describeStall(look, counted)}`,
    )
  }

  #evaluate(look: ServiceLook, counted: Counted): Sighting {
    const { state, message } = look.service.update
    const backByItself = state.startsWith('rollback') && !this.#rollback && !byHand.test(message)
    if (!backByItself && !isDeepStrictEqual(this.#spec, look.spec)) {
      return ended('superseded', counted, 'Someone else changed the service in the meantime')
    }
    switch (state) {
      case 'paused':
      case 'rollback_paused': {
        // Docker pauses the update when a task exits early, even successfully. Nothing is left to update then.
        if (counted.settled && counted.ended.size > 0 && !backByItself) break
        const what = state === 'paused' ? 'update' : 'rollback'
        return ended('paused', counted, `The ${what} is paused: ${this.#causeOf(look) ?? message}`)
      }
      case 'rollback_started':
        if (backByItself) return going(counted, `Rolling back: ${this.#causeOf(look) ?? message}`)
        break
      case 'rollback_completed':
        if (backByItself) return ended('rolledBack', counted, this.#causeOf(look) ?? message)
        break
      case 'none':
      case 'updating':
      case 'completed':
    }
    return this.#judge(look, counted)
  }

  /** Why the new version did not start, based on the task that Docker names or else the last failed task. */
  #causeOf({ service, tried, nodes }: ServiceLook): string | null {
    if (this.#cause !== null) return this.#cause
    const named = /\btask (\w+)/.exec(service.update.message)?.[1]
    const failed = tried.filter(({ phase }) => phase === 'failed')
    const task =
      tried.find(({ id }) => id === named) ?? failed.toSorted((a, b) => b.since.localeCompare(a.since))[0]
    this.#cause = task === undefined ? null : failureOf(task, service, nodes)
    return this.#cause
  }

  #begin(look: ServiceLook): void {
    this.#spec = look.spec
    for (const task of look.tasks) if (task.phase === 'failed') this.#old.add(task.id)
  }

  #judge(look: ServiceLook, counted: Counted): Sighting {
    const { state } = look.service.update
    if (counted.settled) {
      // A task that was replaced between two polls was not stable.
      if (this.#settledTasks !== counted.runningTasks) this.#settledSince = null
      this.#settledTasks = counted.runningTasks
      this.#settledSince ??= look.nowMs
      const confirmed = state === 'completed' || state === 'rollback_completed'
      const watch = Math.max(look.monitorMs, this.#failed.size > 0 ? steadyAfterFailureMs : steadyMs)
      const left = confirmed || counted.runningTasks === '' ? 0 : watch - (look.nowMs - this.#settledSince)
      const moving = state === 'updating' || state === 'rollback_started'
      if (left <= 0 && !moving) return ended('converged', counted, allAsAsked(look, counted))
      const down = moving ? findDownNodes(look) : null
      if (down !== null) return going(counted, `Waiting: ${down}`)
      const watching = moving
        ? `All tasks ${counted.does}; Docker is still monitoring the update`
        : `All tasks ${counted.does}; waiting ${Math.ceil(left / 1000)} s to verify that they are stable`
      return going(counted, watching)
    }
    this.#settledSince = null
    const failure = this.#failure(look, counted)
    if (failure !== null) return ended('failed', counted, failure)
    return going(counted, counted.why === null ? inProgress(look, counted) : `Waiting: ${counted.why}`)
  }

  /** Why the service cannot converge, or null if it still can. */
  #failure(look: ServiceLook, counted: Counted): string | null {
    const { state } = look.service.update
    const why = counted.why ?? 'the tasks are not starting'
    // During an update, Docker applies the service's failure action.
    if (state === 'updating' || state === 'rollback_started') return null
    const open = [...this.#failed.values()].filter((task) => !counted.ended.has(placeOf(task)))
    const perPlace = Map.groupBy(open, placeOf)
    const worst = Math.max(0, ...[...perPlace.values()].map((tasks) => tasks.length))
    if (worst >= failuresPerPlace) return `Its tasks keep failing: ${why}`
    const waiting = look.tasks.some((task) => task.phase === 'starting' || task.phase === 'pending')
    if (open.length === 0 || waiting) this.#abandonedSince = null
    else this.#abandonedSince ??= look.nowMs
    const abandoned = this.#abandonedSince !== null && look.nowMs - this.#abandonedSince >= abandonedMs
    return abandoned ? `A task failed and was not restarted: ${why}` : null
  }

  #count(look: ServiceLook): Counted {
    const log: string[] = []
    const { service, nodes } = look
    if (this.#update !== service.update.state) {
      this.#update = service.update.state
      if (service.update.message !== '') log.push(service.update.message)
    }
    for (const task of look.tasks) {
      if (task.phase !== 'failed' || this.#old.has(task.id) || this.#failed.has(task.id)) continue
      this.#failed.set(task.id, task)
      const on = task.nodeId === null ? '' : ` on ${nodes.get(task.nodeId)?.hostname ?? task.nodeId}`
      log.push(`${task.name} ${task.state}${on}: ${task.error ?? task.message}`)
    }
    const reachable = look.tasks.filter(
      ({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down',
    )
    const wanted = reachable.filter(
      ({ phase }) => phase === 'running' || phase === 'starting' || phase === 'pending',
    )
    const running = new Set(wanted.filter(({ phase }) => phase === 'running').map(placeOf)).size
    // Includes nodes that have gone down since, because completed tasks are not rescheduled.
    const over = new Set(endedWell(service, look.tasks).map(placeOf))
    const places = new Set([...wanted.map(placeOf), ...over]).size
    const total = service.mode.kind === 'replicated' ? service.mode.replicas : places
    const done = running + over.size
    const stopping = reachable.filter(({ phase }) => phase === 'stopping').length
    const key = `${done}/${total}/${stopping}/${service.update.state}`
    const missing = done < total || (service.mode.kind === 'global' && total === 0)
    return {
      progress: { done: Math.min(done, total), total },
      log,
      idleMs: this.#stall.check(key, look.nowMs, reachable),
      why: missing ? troubleOf(look) : null,
      settled: !missing && running <= total && stopping === 0,
      runningTasks: wanted
        .map(({ id }) => id)
        .sort()
        .join(),
      ended: over,
      does: over.size === 0 ? 'running' : running === 0 ? 'completed' : 'running or completed',
    }
  }
}

/** Docker's updater waits forever for a new task on a node that went down. */
const findDownNodes = ({ tasks, nodes }: ServiceLook): string | null =>
  describeDownNodes(
    tasks.filter(({ phase }) => phase !== 'complete' && phase !== 'failed'),
    nodes,
  )

function describeStall(look: ServiceLook, { why, settled }: Counted): string {
  const { tasks, nodes, service } = look
  const reason = why ?? findDownNodes(look)
  if (reason !== null) return reason
  const starting = tasks.filter(({ phase }) => phase === 'starting')
  if (starting.length > 0) return `the tasks are not starting${onNodes(starting, nodes)}`
  const stopping = tasks.filter(({ phase }) => phase === 'stopping')
  if (stopping.length > 0) return `the tasks are not stopping${onNodes(stopping, nodes)}`
  if (service.update.state !== 'updating' && service.update.state !== 'rollback_started')
    return settled || tasks.length > 0 ? 'the tasks do not keep running' : 'the tasks are not starting'
  // The task that blocks the update may be of the previous spec, and so not among `tasks`.
  const down = describeDownNodes(
    [...nodes.keys()].map((nodeId) => ({ nodeId })),
    nodes,
  )
  return `Docker has not finished the update${down === null ? '' : `; ${down}`}`
}

const going = ({ progress, log }: Counted, detail: string): Sighting => ({
  state: 'running',
  progress,
  detail,
  log,
})

const ended = (state: Sighting['state'], { progress, log }: Counted, detail: string): Sighting => ({
  state,
  progress,
  detail,
  log: [...log, detail],
})

function allAsAsked({ service }: ServiceLook, { progress, ended: { size }, does }: Counted): string {
  const total = progress?.total ?? 0
  if (total === 0) return 'No tasks running, as requested'
  const tasks = total === 1 ? `1 task ${size === 0 ? 'running' : 'completed'}` : `All ${total} tasks ${does}`
  return service.mode.kind === 'global' ? `${tasks}, one on each eligible node` : tasks
}

/** A task stays in `starting` until its first health check. That can take minutes, so show when it is due. */
function firstCheck({ tasks, spec, nodes, nowMs }: ServiceLook): string {
  const check = at(spec, 'TaskTemplate', 'ContainerSpec', 'Healthcheck')
  const [usual, early] = [
    numberOf(at(check, 'Interval')) || 30e9,
    numberOf(at(check, 'StartInterval')) || 5e9,
  ]
  const [next] = tasks
    .filter(({ state }) => state === 'starting')
    .map(({ since, nodeId }) => {
      const { engineVersion = '' } = nodes.get(nodeId ?? '') ?? {}
      const isEarly = numberOf(at(check, 'StartPeriod')) > 0 && !ignoresStartInterval({ engineVersion })
      return Date.parse(since) + (isEarly ? Math.min(early, usual) : usual) / 1e6 - nowMs
    })
    .toSorted((a, b) => a - b)
  if (next === undefined || next < 1000 || at(check, 'Test') === undefined) return ''
  const seconds = Math.round(next / 1000)
  return `; first health check in ${seconds < 90 ? `${seconds} s` : `${Math.round(seconds / 60)} min`}`
}

function inProgress(look: ServiceLook, { progress, does }: Counted): string {
  const { tasks, service } = look
  const stopping = tasks.filter(({ phase }) => phase === 'stopping').length
  const { done, total } = progress ?? { done: 0, total: 0 }
  if (done === total && stopping > 0) return stopping === 1 ? '1 task stopping' : `${stopping} tasks stopping`
  const verb = service.update.state === 'rollback_started' ? 'rolled back' : does
  return `${done} of ${total} ${verb}${firstCheck(look)}`
}
