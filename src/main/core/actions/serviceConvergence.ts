// Decides whether a service change has converged, as `docker service update` does.
// If Docker reports an update status, that status is used. Without one, the change has converged once all
// tasks with the new spec have stayed running for a while. For a service that runs only once or on a timer, a
// successful run counts too.
import { isDeepStrictEqual } from 'node:util'
import { ignoresStartInterval } from '#shared/model/swarm/node.ts'
import { isUpdateInProgress, type Service } from '#shared/model/swarm/service.ts'
import { isHeldBack, type Task } from '#shared/model/swarm/task.ts'
import { isPoolOverlapError } from '#shared/network/addresses.ts'
import { getRestartDelayMs, isExpectedExit, isTimer, isUnexpectedExit } from '#shared/services/taskExits.ts'
import { findUnresolvedFailures } from '../state/health/explainServiceState.ts'
import { EARLY_EXIT, findBlamedTask, selectUpdatable } from '../state/health/pausedUpdate.ts'
import { isIdle, readReplicas, type ReplicaRules } from '../state/health/replicas.ts'
import { getSlotKey } from '../state/taskOrder.ts'
import { STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import { STALL_TIMEOUT_MS } from '../jobs/timeouts.ts'
import { StallTimer, type Nodes, type PollStatus } from './progressPoller.ts'
import { describeDownNodes, explainTaskFailure, onNodes, describeTaskProblem } from './taskProblems.ts'

/** The result of one poll: the service, and its tasks that use the current spec. */
export interface ServiceSnapshot {
  readonly service: ReplicaRules & Pick<Service, 'constraints' | 'update'>
  readonly spec: ServiceSpec
  /** Whether someone else has replaced the requested spec. Without a request, any change between polls counts. */
  readonly isReplaced?: boolean | undefined
  readonly tasks: readonly Task[]
  /** All tasks of the service, regardless of their spec. Loaded only if `needsAllTasks`. */
  readonly tried: readonly Task[]
  readonly nodes: Nodes
  /** From UpdateConfig: how long tasks are monitored for failure, and the delay between update batches. */
  readonly monitorMs: number
  readonly delayMs: number
  readonly nowMs: number
  /** The time on the manager's clock, for comparisons with task times. Defaults to `nowMs`. */
  readonly clusterNowMs?: number
}

/** The operation fails after this many failures in one slot. Docker itself keeps retrying. */
const MAX_FAILURES_PER_SLOT = 3
/** How long to wait for Docker to replace a failed task. */
const ABANDONED_AFTER_MS = 15_000
/** Minimum time that tasks must stay running, even if the monitor period is shorter. */
const MIN_STABLE_MS = 3000
/** The same minimum, if the time before the first health check counts. */
const MIN_LIFETIME_MS = 5000
const MIN_STABLE_AFTER_FAILURE_MS = 10_000
/** For an unchanged service, failures within this period count even if they came before the operation. */
const RECENT_FAILURE_MS = 10 * 60_000
/** An unchanged service fails if a task has found no node for this long. */
const UNSCHEDULED_AFTER_MS = 60_000
/** How long to wait for the replacement of a task that Docker canceled, in addition to the restart delay. */
const CANCELLATION_GRACE_MS = 45_000
/**
 * A node keeps a removed network, with its name and subnet, until the network's last container has stopped. Tasks
 * that conflict with it fail meanwhile, so such failures do not count for this long.
 */
const NETWORK_RELEASE_GRACE_MS = 2 * 60_000
const isNetworkConflict = ({ error }: Task): boolean =>
  error !== null && (isPoolOverlapError(error) || /network \S+ not found/.test(error))
const MANUAL_ROLLBACK = /manually requested rollback/i

type TaskCounts = Pick<PollStatus, 'progress' | 'log'> & {
  readonly why: string | null
  readonly settled: boolean
  /** Time since the last progress. */
  readonly idleMs: number
  readonly runningTasks: string
  readonly isReplacing: boolean
  /** The slots that have finished, or wait for their next run. */
  readonly completedSlots: ReadonlySet<string>
  /** The word after the task count, such as `running` in `2 of 3 running`. */
  readonly stateLabel: string
}

/**
 * When an update is paused or rolled back, the task that explains the failure may not have the current spec.
 * The same applies to a timer's last run.
 */
export const needsAllTasks = (service: Service): boolean =>
  service.update.state === 'paused' || service.update.state.startsWith('rollback') || isTimer(service)

/**
 * Docker cancels a new task's preparation when the old task has stopped, and normally prepares it again. With the
 * containerd image store, it can instead reject the task and pause the update. The next task then starts normally.
 */
export function isPausedByCancellation(
  message: string,
  tasks: ReadonlyArray<Pick<Task, 'id' | 'error'>>,
): boolean {
  return findBlamedTask(message, tasks)?.error?.endsWith('context canceled') === true
}

/** True if the operation would time out before Docker starts the next task. */
const isRestartTooLate = (service: ServiceSnapshot['service']): boolean =>
  getRestartDelayMs(service) >= STALL_TIMEOUT_MS

/** Tracks a service change across polls. */
export class ServiceConvergence {
  readonly #rollback: boolean
  readonly #unchanged: string | undefined
  #spec: unknown = undefined
  #startedMs = 0
  #stableSince: number | null = null
  #stableTaskIds = ''
  readonly #startedTaskIds = new Set<string>()
  #lastStartMs = 0
  readonly #stall = new StallTimer()
  #abandonedSince: number | null = null
  readonly #earlierFailures = new Set<string>()
  readonly #failed = new Map<string, Task>()
  #update = ''
  #canceledSince: number | null = null
  #cause: string | null = null
  #culprit: Task | undefined

  /**
   * @param rollback true if a rollback leads to the requested spec
   * @param unchanged the result of a success, if the service already had the requested spec
   */
  constructor(rollback: boolean, unchanged?: string) {
    this.#unchanged = unchanged
    this.#rollback = rollback
  }

  /** The task that explains a failure. Its log may say more. */
  get culprit(): Task | undefined {
    return this.#culprit
  }

  /** Call after a lost connection, so that the outage does not count as time without progress. */
  resume(nowMs: number): void {
    this.#stall.skipTo(nowMs)
    this.#stableSince = null
  }

  check(snapshot: ServiceSnapshot): PollStatus {
    if (this.#spec === undefined) this.#init(snapshot)
    for (const { id, state } of snapshot.tasks)
      if (['starting', 'running'].includes(state) && !this.#startedTaskIds.has(id)) {
        this.#startedTaskIds.add(id)
        this.#lastStartMs = snapshot.nowMs
      }
    const counts = this.#count(snapshot)
    const status = this.#evaluate(snapshot, counts)
    // Swarm lets a starting task use its health check's whole start period.
    const startMs = snapshot.tasks.some(({ state }) => state === 'starting')
      ? (snapshot.spec.TaskTemplate?.ContainerSpec?.Healthcheck?.StartPeriod ?? 0) / 1e6
      : 0
    const timeoutMs = STALL_TIMEOUT_MS + startMs + this.#stall.pullMs + snapshot.monitorMs + snapshot.delayMs
    if (status.state !== 'running' || counts.idleMs < timeoutMs) return status
    return finalStatus(
      'failed',
      counts,
      `No progress for ${formatRoughDuration(timeoutMs)}: ${describeStall(snapshot, counts)}`,
    )
  }

  #evaluate(snapshot: ServiceSnapshot, counts: TaskCounts): PollStatus {
    const { state, message } = snapshot.service.update
    const isAutoRollback = state.startsWith('rollback') && !this.#rollback && !MANUAL_ROLLBACK.test(message)
    if (!isAutoRollback && (snapshot.isReplaced ?? !isDeepStrictEqual(this.#spec, snapshot.spec))) {
      return finalStatus('superseded', counts, 'Someone else changed the service in the meantime')
    }
    switch (state) {
      case 'paused':
      case 'rollback_paused': {
        // Docker pauses an update if a task exits early, even with code 0. That is expected for a service that
        // runs once, so ignore the pause if every task is running or completed. The same applies to an
        // unchanged service that has recovered since the pause.
        const isHarmless = counts.completedSlots.size > 0 || this.#unchanged !== undefined
        if (counts.settled && isHarmless && !isAutoRollback) break
        const what = state === 'paused' ? 'update' : 'rollback'
        const isEarlyExit = isExpectedExit(snapshot.service, findBlamedTask(message, snapshot.tried))
        if (isEarlyExit && counts.why === null && !isAutoRollback) {
          if (counts.isReplacing || counts.progress?.done === counts.progress?.total) break
          return finalStatus(
            'paused',
            counts,
            `The ${what} is paused: ${EARLY_EXIT.cause}. ${EARLY_EXIT.remedy}`,
          )
        }
        if (isPausedByCancellation(message, snapshot.tried)) this.#canceledSince ??= snapshot.nowMs
        if (this.#canceledSince !== null && counts.settled && isAutoRollback)
          return finalStatus('rolledBack', counts, this.#causeOf(snapshot) ?? message)
        const delayMs = isRestartTooLate(snapshot.service) ? 0 : getRestartDelayMs(snapshot.service)
        if (snapshot.nowMs - (this.#canceledSince ?? -Infinity) < delayMs + CANCELLATION_GRACE_MS)
          return isAutoRollback ? runningStatus(counts, 'Rolling back') : this.#checkTasks(snapshot, counts)
        return finalStatus('paused', counts, `The ${what} is paused: ${this.#causeOf(snapshot) ?? message}`)
      }
      case 'rollback_started':
        if (isAutoRollback)
          return runningStatus(counts, `Rolling back: ${this.#causeOf(snapshot) ?? message}`)
        break
      case 'rollback_completed':
        if (isAutoRollback) return finalStatus('rolledBack', counts, this.#causeOf(snapshot) ?? message)
        break
      case 'none':
      case 'updating':
      case 'completed':
    }
    return this.#checkTasks(snapshot, counts)
  }

  /**
   * Explains why the new version did not start, based on the task named in Docker's update status. Falls back
   * to the most recently failed task.
   */
  #causeOf({ service, tried, nodes }: ServiceSnapshot): string | null {
    if (this.#cause !== null) return this.#cause
    const failed = tried.filter(({ phase }) => phase === 'failed')
    const task =
      findBlamedTask(service.update.message, tried) ??
      failed.toSorted((a, b) => b.since.localeCompare(a.since))[0]
    this.#culprit = task
    this.#cause = task === undefined ? null : explainTaskFailure(task, service, nodes)
    return this.#cause
  }

  #init(snapshot: ServiceSnapshot): void {
    this.#spec = snapshot.spec
    this.#startedMs = snapshot.nowMs
    for (const task of snapshot.tasks)
      if (isUnexpectedExit(snapshot.service, task)) this.#earlierFailures.add(task.id)
  }

  #checkTasks(snapshot: ServiceSnapshot, counts: TaskCounts): PollStatus {
    const { state } = snapshot.service.update
    if (counts.settled) {
      // Restart the stability timer if a task was replaced since the last poll.
      if (this.#stableTaskIds !== counts.runningTasks) this.#stableSince = null
      this.#stableTaskIds = counts.runningTasks
      this.#stableSince ??= snapshot.nowMs
      const confirmed = state === 'completed' || state === 'rollback_completed'
      const stableMs =
        this.#failed.size > 0
          ? Math.max(snapshot.monitorMs, MIN_STABLE_AFTER_FAILURE_MS)
          : getStableMs(snapshot, this.#stableSince - this.#lastStartMs)
      const watchedMs = snapshot.nowMs - this.#stableSince
      const remainingMs =
        this.#unchanged !== undefined
          ? getTimeUntilStable(snapshot, watchedMs)
          : confirmed || counts.runningTasks === ''
            ? 0
            : stableMs - watchedMs
      const isUpdating = isUpdateInProgress(state)
      if (remainingMs <= 0 && !isUpdating)
        return finalStatus('converged', counts, this.#unchanged ?? describeConverged(snapshot, counts))
      const down = isUpdating ? findDownNodes(snapshot) : null
      if (down !== null) return runningStatus(counts, `Waiting: ${down}`)
      const monitoringMessage = isUpdating
        ? `All tasks ${counts.stateLabel}; Docker is still monitoring the update`
        : `All tasks ${counts.stateLabel}; waiting ${Math.ceil(remainingMs / 1000)} s to verify that they are stable`
      return runningStatus(counts, monitoringMessage)
    }
    this.#stableSince = null
    const failure = this.#failure(snapshot, counts)
    if (failure !== null) return finalStatus('failed', counts, failure)
    return runningStatus(
      counts,
      counts.why === null ? describeProgress(snapshot, counts) : `Waiting: ${counts.why}`,
    )
  }

  /** Why the service cannot converge, or null if it still can. */
  #failure(snapshot: ServiceSnapshot, counts: TaskCounts): string | null {
    const { state } = snapshot.service.update
    const why = counts.why ?? 'the tasks are not starting'
    // During an update or rollback, Docker applies the service's failure action. Wait for that result.
    if (isUpdateInProgress(state)) return null
    // Earlier failures count only after a new one, because this deploy may have fixed their cause.
    const earlierFailures =
      this.#unchanged === undefined || this.#failed.size === 0
        ? []
        : findRecentFailures(snapshot).filter(({ id }) => this.#earlierFailures.has(id))
    const unresolvedFailures = [...this.#failed.values(), ...earlierFailures].filter(
      (task) => !counts.completedSlots.has(getSlotKey(task)),
    )
    const mayBeReleased = snapshot.nowMs - this.#startedMs < NETWORK_RELEASE_GRACE_MS
    const failures = snapshot.tasks.filter((task) => isUnexpectedExit(snapshot.service, task))
    if (mayBeReleased && failures.length > 0 && failures.every(isNetworkConflict)) return null
    const perSlot = Map.groupBy(unresolvedFailures, getSlotKey)
    const maxSlotFailures = Math.max(0, ...[...perSlot.values()].map((tasks) => tasks.length))
    if (maxSlotFailures >= MAX_FAILURES_PER_SLOT) return `The service’s tasks keep failing: ${why}`
    const waiting = snapshot.tasks.filter(
      (task) =>
        (task.phase === 'starting' || task.phase === 'pending') &&
        !(isRestartTooLate(snapshot.service) && isHeldBack(task)),
    )
    const isUnscheduled = (task: Task): boolean =>
      task.phase === 'pending' &&
      task.error !== null &&
      getAgeMs(task.createdAt, snapshot) >= UNSCHEDULED_AFTER_MS
    const isStuck = this.#unchanged !== undefined && waiting.some(isUnscheduled)
    const isDead = waiting.length === 0 && (unresolvedFailures.length > 0 || counts.why !== null)
    if (!isStuck && !isDead) this.#abandonedSince = null
    else this.#abandonedSince ??= snapshot.nowMs
    const abandoned =
      this.#abandonedSince !== null && snapshot.nowMs - this.#abandonedSince >= ABANDONED_AFTER_MS
    if (!abandoned) return null
    return `A task ${isStuck ? 'cannot start' : 'failed and was not restarted'}: ${why}`
  }

  #count(snapshot: ServiceSnapshot): TaskCounts {
    const log: string[] = []
    const { service, nodes } = snapshot
    if (this.#update !== service.update.state) {
      this.#update = service.update.state
      if (service.update.message !== '') log.push(service.update.message)
    }
    for (const task of snapshot.tasks) {
      if (!isUnexpectedExit(service, task) || this.#earlierFailures.has(task.id) || this.#failed.has(task.id))
        continue
      this.#failed.set(task.id, task)
      const nodeSuffix = task.nodeId === null ? '' : ` on ${nodes.get(task.nodeId)?.hostname ?? task.nodeId}`
      log.push(
        `${task.name} ${task.state === 'complete' ? 'stopped' : task.state}${nodeSuffix}: ${task.error ?? task.message}`,
      )
    }
    // A health check's output can arrive one poll after the failure.
    this.#culprit =
      (this.#cause === null
        ? findUnresolvedFailures(snapshot.tasks, service)[0]
        : snapshot.tried.find(({ id }) => id === this.#culprit?.id)) ?? this.#culprit
    const reachable = snapshot.tasks.filter(
      ({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down',
    )
    const currentIds = new Set(snapshot.tasks.map(({ id }) => id))
    const history = [...snapshot.tasks, ...snapshot.tried.filter(({ id }) => !currentIds.has(id))]
    const replicas = readReplicas(service, history, snapshot.clusterNowMs ?? snapshot.nowMs)
    const current = replicas.filter(({ newest }) => currentIds.has(newest.id))
    // Count completed tasks even if their node is now down, because Docker does not reschedule them.
    const completed = new Set(current.filter(isIdle).map(({ slot }) => slot))
    const activeTasks = reachable.filter(
      (task) => ['running', 'starting', 'pending'].includes(task.phase) && !completed.has(getSlotKey(task)),
    )
    const running = new Set(activeTasks.filter(({ phase }) => phase === 'running').map(getSlotKey)).size
    // A paused update leaves some nodes of a global service with the old spec.
    const idle = selectUpdatable(service, replicas.filter(isIdle), nodes).map(({ slot }) => slot)
    const slots = new Set([...activeTasks.map(getSlotKey), ...completed, ...idle]).size
    const total = service.mode.kind === 'replicated' ? service.mode.replicas : slots
    const done = running + completed.size
    const stopping = reachable.filter(({ phase }) => phase === 'stopping').length
    const key = `${done}/${total}/${stopping}/${service.update.state}`
    // A stopped or unchanged global service without tasks has no eligible node, which is like having 0 replicas.
    const expectsTask =
      !service.constraints.includes(STOPPED_CONSTRAINT) &&
      (this.#unchanged === undefined || findUnresolvedFailures(reachable, service).length > 0)
    const missing = done < total || (service.mode.kind === 'global' && total === 0 && expectsTask)
    return {
      progress: { done: Math.min(done, total), total },
      log,
      idleMs: this.#stall.check(key, snapshot.nowMs, reachable),
      why: missing ? describeTaskProblem(snapshot) : null,
      settled: !missing && running <= total && stopping === 0,
      runningTasks: activeTasks
        .map(({ id }) => id)
        .sort()
        .join(),
      isReplacing: current.some(({ state, newest }) => state === 'replacing' && newest.phase !== 'ended'),
      completedSlots: completed,
      stateLabel: completed.size === 0 ? 'running' : running === 0 ? 'completed' : 'running or completed',
    }
  }
}

/**
 * Docker calls a task running only after its first health check, so the time before that check counts as stable.
 * @param startingMs how long the newest task was seen starting. The image can make the check come earlier.
 */
function getStableMs({ spec, monitorMs }: ServiceSnapshot, startingMs: number): number {
  const { Test, Interval, StartInterval } = spec.TaskTemplate?.ContainerSpec?.Healthcheck ?? {}
  const stableMs = Math.max(monitorMs, MIN_STABLE_MS)
  const firstCheckNs = Test?.[0]?.startsWith('CMD') ? Math.min(Interval || 30e9, StartInterval || 5e9) : 0
  return Math.min(stableMs, Math.max(stableMs, MIN_LIFETIME_MS) - Math.min(firstCheckNs / 1e6, startingMs))
}

const getAgeMs = (time: string, { nowMs, clusterNowMs = nowMs }: ServiceSnapshot): number =>
  clusterNowMs - Date.parse(time)

/** Newest first. */
const findRecentFailures = (snapshot: ServiceSnapshot): Task[] =>
  snapshot.tasks
    .filter(
      (task) =>
        isUnexpectedExit(snapshot.service, task) && getAgeMs(task.since, snapshot) < RECENT_FAILURE_MS,
    )
    .toSorted((a, b) => b.since.localeCompare(a.since))

/**
 * Returns how much longer the tasks of an unchanged service must stay running. The time that they have already
 * run counts, so a healthy service needs no wait. After repeated crashes, a task must outlive its predecessor.
 */
function getTimeUntilStable(snapshot: ServiceSnapshot, watchedMs: number): number {
  const failuresBySlot = Map.groupBy(findRecentFailures(snapshot), getSlotKey)
  return snapshot.tasks.reduce((remainingMs, task) => {
    if (task.phase !== 'running') return remainingMs
    const [last, previous] = failuresBySlot.get(getSlotKey(task)) ?? []
    const lifetimeMs = last && previous ? Date.parse(last.since) - Date.parse(last.createdAt) : 0
    const stableMs = last === undefined ? MIN_STABLE_MS : MIN_STABLE_AFTER_FAILURE_MS + lifetimeMs
    // `watchedMs` limits the wait if the node's clock is ahead.
    return Math.max(remainingMs, stableMs - Math.max(watchedMs, getAgeMs(task.since, snapshot)))
  }, 0)
}

/**
 * Returns the names of nodes that are down and have unfinished tasks. A rolling update waits forever for such
 * tasks.
 */
const findDownNodes = ({ tasks, nodes }: ServiceSnapshot): string | null =>
  describeDownNodes(
    tasks.filter(({ phase }) => phase !== 'complete' && phase !== 'failed'),
    nodes,
  )

function describeStall(snapshot: ServiceSnapshot, { why, settled }: TaskCounts): string {
  const { tasks, nodes, service } = snapshot
  const reason = why ?? findDownNodes(snapshot)
  if (reason !== null) return reason
  const starting = tasks.filter(({ phase }) => phase === 'starting')
  if (starting.length > 0) return `the tasks are not starting${onNodes(starting, nodes)}`
  const stopping = tasks.filter(({ phase }) => phase === 'stopping')
  if (stopping.length > 0) return `the tasks are not stopping${onNodes(stopping, nodes)}`
  if (!isUpdateInProgress(service.update.state))
    return settled || tasks.length > 0 ? 'the tasks keep stopping' : 'the tasks are not starting'
  // The update may be stuck on an old task whose node is down. `tasks` holds only new tasks and cannot
  // identify that node, so report every node that is down.
  const down = describeDownNodes(
    [...nodes.keys()].map((nodeId) => ({ nodeId })),
    nodes,
  )
  return `Docker has not finished the update${down === null ? '' : `; ${down}`}`
}

const runningStatus = ({ progress, log }: TaskCounts, detail: string): PollStatus => ({
  state: 'running',
  progress,
  detail,
  log,
})

const finalStatus = (
  state: PollStatus['state'],
  { progress, log }: TaskCounts,
  detail: string,
): PollStatus => ({
  state,
  progress,
  detail,
  log: [...log, detail],
})

function describeConverged(
  { service }: ServiceSnapshot,
  { progress, completedSlots: { size }, stateLabel }: TaskCounts,
): string {
  const total = progress?.total ?? 0
  if (total === 0) return 'No tasks running, as requested'
  const tasks =
    total === 1
      ? `1 task ${size === 0 ? 'running' : 'completed'}`
      : `${total === 2 ? 'Both' : `All ${total}`} tasks ${stateLabel}`
  return service.mode.kind === 'global' ? `${tasks}, one on each eligible node` : tasks
}

/**
 * Returns a suffix that says when the first health check is due. A task stays in `starting` until a health
 * check passes, which can take minutes.
 */
function describeFirstHealthCheck({ tasks, spec, nodes, nowMs }: ServiceSnapshot): string {
  const check = spec.TaskTemplate?.ContainerSpec?.Healthcheck
  const [intervalNs, startIntervalNs] = [check?.Interval || 30e9, check?.StartInterval || 5e9]
  const [next] = tasks
    .filter(({ state }) => state === 'starting')
    .map(({ since, nodeId }) => {
      const { engineVersion = '' } = nodes.get(nodeId ?? '') ?? {}
      const isEarly = (check?.StartPeriod ?? 0) > 0 && !ignoresStartInterval({ engineVersion })
      return Date.parse(since) + (isEarly ? Math.min(startIntervalNs, intervalNs) : intervalNs) / 1e6 - nowMs
    })
    .toSorted((a, b) => a - b)
  if (next === undefined || next < 1000 || check?.Test === undefined) return ''
  const seconds = Math.round(next / 1000)
  return `; first health check in ${seconds < 90 ? `${seconds} s` : `${Math.round(seconds / 60)} min`}`
}

function describeProgress(snapshot: ServiceSnapshot, { progress, stateLabel }: TaskCounts): string {
  const { tasks, service } = snapshot
  const stopping = tasks.filter(({ phase }) => phase === 'stopping').length
  const { done, total } = progress ?? { done: 0, total: 0 }
  if (done === total && stopping > 0) return stopping === 1 ? '1 task stopping' : `${stopping} tasks stopping`
  const verb = service.update.state === 'rollback_started' ? 'rolled back' : stateLabel
  const pulling = tasks.filter(({ state, phase }) => state === 'preparing' && phase === 'starting')
  const activity =
    pulling.length > 0
      ? `; pulling the image${onNodes(pulling, snapshot.nodes)}`
      : describeFirstHealthCheck(snapshot)
  return `${done} of ${total} ${verb}${activity}`
}
