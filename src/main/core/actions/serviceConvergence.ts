// Tells from repeated looks at a service whether a change of it has converged, the way `docker service update` does:
// the engine's update status where there is one, else every task of the new spec running and staying so, or ended well where it
// runs once.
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

/** One look: the service and only those of its tasks that are of its present spec. */
export interface ServiceLook {
  readonly service: Pick<Service, 'mode' | 'restart' | 'constraints' | 'ports' | 'update'>
  /** The raw spec, to notice that somebody changed it. */
  readonly spec: unknown
  readonly tasks: readonly Task[]
  /** Where an update has stopped or goes back: all tasks, of whatever spec. */
  readonly tried: readonly Task[]
  readonly nodes: ReadonlyMap<
    string,
    Pick<SwarmNode, 'hostname' | 'state'> & Partial<Pick<SwarmNode, 'engineVersion'>>
  >
  /** How long tasks are watched for failure, and the pause between steps of an update; milliseconds. */
  readonly monitorMs: number
  readonly delayMs: number
  readonly nowMs: number
}

/** So often may one place fail before the operation is called failed; the service goes on trying by itself. */
const failuresPerPlace = 3
/** A place whose task failed and that nobody starts again. */
const abandonedMs = 15_000
/** However short the monitor period: at least this long must all run, and longer where a task has failed before. */
const steadyMs = 3000
const steadyAfterFailureMs = 10_000
const byHand = /manually requested rollback/i

type Counted = Pick<Sighting, 'progress' | 'log'> & {
  readonly why: string | null
  readonly settled: boolean
  /** Time since the last progress. */
  readonly idleMs: number
  readonly runningTasks: string
  /** Places whose task ended well and is not to start again. */
  readonly ended: ReadonlySet<string>
  /** What those do that are as asked, after their number. */
  readonly does: string
}

/** Whether `tried` is needed: after a rollback, the task that failed is none of the present spec. */
export const hasTurnedBack = ({ update }: Pick<Service, 'update'>): boolean =>
  update.state === 'paused' || update.state.startsWith('rollback')

/** Holds what must be remembered from look to look. `rollback`: going back is what was asked. */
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

  /** The link was away: the time without a look does not count as time without progress. */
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
      return ended('superseded', counted, 'Someone else changed the service meanwhile')
    }
    switch (state) {
      case 'paused':
      case 'rollback_paused': {
        // A task that ends soon pauses it, also where it ends well; there is nothing left to go on with then.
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

  /** Why the new version did not start: the task that the engine names, else the latest that failed. */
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
      // A task that ended and was replaced between two looks did not stay.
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
        ? `All ${counted.does}; the engine still watches the last ones`
        : `All ${counted.does}; watching ${Math.ceil(left / 1000)} s more that they stay`
      return going(counted, watching)
    }
    this.#settledSince = null
    const failure = this.#failure(look, counted)
    if (failure !== null) return ended('failed', counted, failure)
    return going(counted, counted.why === null ? inProgress(look, counted) : `Waiting: ${counted.why}`)
  }

  /** Why it cannot become as asked, or null while it still may. */
  #failure(look: ServiceLook, counted: Counted): string | null {
    const { state } = look.service.update
    const why = counted.why ?? 'the tasks do not start'
    // While an update goes on, the engine itself decides by its failure action.
    if (state === 'updating' || state === 'rollback_started') return null
    const open = [...this.#failed.values()].filter((task) => !counted.ended.has(placeOf(task)))
    const perPlace = Map.groupBy(open, placeOf)
    const worst = Math.max(0, ...[...perPlace.values()].map((tasks) => tasks.length))
    if (worst >= failuresPerPlace) return `Its tasks keep failing: ${why}`
    const waiting = look.tasks.some((task) => task.phase === 'starting' || task.phase === 'pending')
    if (open.length === 0 || waiting) this.#abandonedSince = null
    else this.#abandonedSince ??= look.nowMs
    const abandoned = this.#abandonedSince !== null && look.nowMs - this.#abandonedSince >= abandonedMs
    return abandoned ? `It failed and is not started again: ${why}` : null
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
    // Also on a node that is down by now: what is done is not done again.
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
      does: over.size === 0 ? 'run' : running === 0 ? 'ended well' : 'run or ended well',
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
  if (starting.length > 0) return `the tasks do not start${onNodes(starting, nodes)}`
  const stopping = tasks.filter(({ phase }) => phase === 'stopping')
  if (stopping.length > 0) return `the tasks do not stop${onNodes(stopping, nodes)}`
  if (service.update.state !== 'updating' && service.update.state !== 'rollback_started')
    return settled || tasks.length > 0 ? 'the tasks do not keep running' : 'the tasks do not start'
  // The task that blocks the update may be of the previous spec, and so not among `tasks`.
  const down = describeDownNodes(
    [...nodes.keys()].map((nodeId) => ({ nodeId })),
    nodes,
  )
  return `Docker does not finish the update${down === null ? '' : `; ${down}`}`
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
  if (total === 0) return 'No task runs, as asked'
  const tasks =
    total === 1 ? `The one task ${size === 0 ? 'runs' : 'ended well'}` : `All ${total} tasks ${does}`
  return service.mode.kind === 'global' ? `${tasks}, one on each node that fits` : tasks
}

/** A task with a health check counts as starting until the first check: who waits for minutes must know it. */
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
  if (done === total && stopping > 0) return stopping === 1 ? '1 task stops' : `${stopping} tasks stop`
  const verb = service.update.state === 'rollback_started' ? 'are back' : does
  return `${done} of ${total} ${verb}${firstCheck(look)}`
}
