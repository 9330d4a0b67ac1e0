// Decides whether the current run of a job has succeeded or failed, and reads its output.
import { isDeepStrictEqual } from 'node:util'
import { isJob } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { pause } from '#shared/util/pause.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { Engine } from '../docker/engine.ts'
import { EARLY_EXIT, selectUpdatable } from '../state/health/pausedUpdate.ts'
import { readReplicas } from '../state/health/replicas.ts'
import { getSlotKey } from '../state/taskOrder.ts'
import { JOB_TIMEOUT_MS, STALL_TIMEOUT_MS } from '../jobs/timeouts.ts'
import type { ServiceSnapshot } from './serviceConvergence.ts'
import { StallTimer, type PollStatus } from './progressPoller.ts'
import { describeDownNodes, explainTaskFailure, onNodes, describeTaskProblem } from './taskProblems.ts'
import { tryReadLogTail } from '../logs/readLogTail.ts'

/** If Docker does not replace a failed task within this time, the job counts as failed. */
const ABANDONED_AFTER_MS = 15_000
/**
 * Without `max_attempts`, Docker retries a job forever. Swarmdeck reports such a job as failed when both of
 * these are true:
 * - The job has failed MIN_FAILURES times.
 * - MIN_RETRY_MS has passed since its first failure.
 */
const MIN_FAILURES = 3
const MIN_RETRY_MS = 60_000

export interface JobSnapshot extends Pick<
  ServiceSnapshot,
  'service' | 'spec' | 'tasks' | 'tried' | 'nodes' | 'nowMs'
> {
  /** The job's run number, which Docker increments on every update. `tasks` holds only the tasks of this run. */
  readonly iteration: number
}

export class JobRun {
  #run: unknown = undefined
  #startedAt: number | null = null
  #firstFailureAt: number | null = null
  #abandonedSince: number | null = null
  /** Failed tasks from all polls. They are collected here because Docker keeps only a few tasks per slot. */
  readonly #failed = new Map<string, Task>()
  readonly #stall = new StallTimer()

  resume(nowMs: number): void {
    this.#stall.skipTo(nowMs)
    this.#abandonedSince = null
  }

  check(snapshot: JobSnapshot): PollStatus {
    const { service, tasks, nodes, nowMs } = snapshot
    const run = [snapshot.iteration, snapshot.spec]
    this.#run ??= run
    this.#startedAt ??= nowMs
    const done = new Set(tasks.filter(({ phase }) => phase === 'complete').map(getSlotKey))
    const total = countRuns(snapshot)
    const progress = { done: Math.min(done.size, total), total }
    const log: string[] = []
    const end = (state: PollStatus['state'], detail: string, exitCode: number | null = null): PollStatus => ({
      state,
      progress,
      detail,
      log: [...log, detail],
      ...(exitCode !== null && { exitCode }),
    })
    if (!isDeepStrictEqual(run, this.#run))
      return end('superseded', 'Someone changed or restarted the job before it finished')

    for (const task of tasks.toSorted((a, b) => a.createdAt.localeCompare(b.createdAt))) {
      if (task.phase !== 'failed' || this.#failed.has(task.id)) continue
      this.#failed.set(task.id, task)
      this.#firstFailureAt ??= nowMs
      log.push(`${task.name} failed${describeExit(task, snapshot)}`)
    }
    const { mode } = service
    if (mode.kind === 'replicated-job' && total === 0) return end('converged', 'The job has no task to run')
    // During an update, Docker creates a global service's tasks one by one, so the total is not final yet.
    const mayGetMoreTasks = mode.kind === 'global' && service.update.state === 'updating'
    if (total > 0 && done.size >= total && !mayGetMoreTasks) return end('converged', 'The job is done', 0)

    const reachable = tasks.filter(({ nodeId }) => nodes.get(nodeId ?? '')?.state !== 'down')
    const running = reachable.filter(({ phase }) => phase === 'running')
    const hasOpenTask = reachable.some(({ phase }) => ['running', 'starting', 'pending'].includes(phase))
    const failures = [...this.#failed.values()].filter((task) => !done.has(getSlotKey(task)))
    const last = failures.at(-1)
    this.#abandonedSince = hasOpenTask || mayGetMoreTasks ? null : (this.#abandonedSince ?? nowMs)
    if (last !== undefined) {
      const attempts = failures.filter((task) => getSlotKey(task) === getSlotKey(last)).length
      const failure = `The job failed${attempts > 1 ? ` ${attempts} times, most recently` : ''}${describeExit(last, snapshot)}`
      // With the restart policy `none`, a failed task is normally not replaced. In a job, however, Docker
      // does replace it when another task completes.
      const isFinal = service.restart === 'none' && (done.size === 0 || !isJob(service))
      const graceMs = isFinal ? 0 : ABANDONED_AFTER_MS
      if (this.#abandonedSince !== null && nowMs - this.#abandonedSince >= graceMs)
        return end('failed', failure, last.exitCode)
      if (this.#hasUsedUpRetries(snapshot, attempts))
        return end(
          'failed',
          `${failure}; Docker ${hasOpenTask ? 'keeps retrying' : 'may retry'} it`,
          last.exitCode,
        )
    }

    const isAbandoned = nowMs - (this.#abandonedSince ?? nowMs) >= ABANDONED_AFTER_MS
    if (service.update.state === 'paused' && isAbandoned)
      return end('paused', `The job is incomplete: ${EARLY_EXIT.cause}. ${EARLY_EXIT.remedy}`)
    // Docker shuts down the task of a node that is cut off or drained, and does not replace it.
    const lost = tasks.filter((task) => task.desiredState === 'shutdown' && !done.has(getSlotKey(task)))
    const isStopping = reachable.some(({ phase }) => phase === 'stopping')
    if (isAbandoned && !isStopping && lost.length > 0 && service.restart === 'none' && !isJob(service))
      return end(
        'failed',
        `The job has no result, because Swarm shut down its task${onNodes(lost, nodes)}. Check the node, and what the job has changed, before you run it again`,
      )

    const isRunning = running.length > 0
    const idleMs = this.#stall.check(isRunning ? null : `${done.size}/${this.#failed.size}`, nowMs, reachable)
    const state = isRunning ? `The job is running${onNodes(running, nodes)}` : describeWait(snapshot)
    const timeoutMs =
      STALL_TIMEOUT_MS + this.#stall.pullMs + (snapshot.spec.TaskTemplate?.RestartPolicy?.Delay ?? 0) / 1e6
    if (idleMs >= timeoutMs)
      return end('failed', `No progress for ${formatRoughDuration(timeoutMs)}. ${state}`)
    if (nowMs - this.#startedAt >= JOB_TIMEOUT_MS) {
      const timeout = formatRoughDuration(JOB_TIMEOUT_MS)
      return end(
        'failed',
        `The job did not finish within ${timeout}. Swarmdeck is no longer waiting, but has not stopped the job. ${state}`,
      )
    }
    const count = total > 1 ? `; ${done.size} of ${total} tasks are done` : ''
    const retry = last !== undefined && isRunning ? `; an attempt failed${describeExit(last, snapshot)}` : ''
    return { state: 'running', progress, detail: `${state}${count}${retry}`, log }
  }

  #hasUsedUpRetries(snapshot: JobSnapshot, attempts: number): boolean {
    const maxAttempts = snapshot.spec.TaskTemplate?.RestartPolicy?.MaxAttempts ?? 0
    // MaxAttempts counts restarts, so a job may run MaxAttempts + 1 times. For a global job, Docker ignores
    // this limit and keeps retrying. Swarmdeck still reports the job as failed once it exceeds the limit.
    if (maxAttempts > 0) return attempts > maxAttempts
    return (
      attempts >= MIN_FAILURES && snapshot.nowMs - (this.#firstFailureAt ?? snapshot.nowMs) >= MIN_RETRY_MS
    )
  }
}

/**
 * Returns how many tasks must complete. A global job needs one completed task on each node that it was
 * scheduled on, or that a paused update has skipped.
 */
function countRuns({ service, tasks, tried, nodes, nowMs }: JobSnapshot): number {
  const { mode } = service
  if (mode.kind === 'replicated-job') return mode.total
  if (mode.kind === 'replicated') return mode.replicas
  const earlier = selectUpdatable(service, readReplicas(service, tried, nowMs), nodes)
  return new Set([...tasks.map(getSlotKey), ...earlier.map(({ slot }) => slot)]).size
}

/** Returns a suffix such as ` on node2 with exit code 3`. */
function describeExit(task: Task, { service, nodes }: JobSnapshot): string {
  return /non-zero exit/.test(task.error ?? '') && task.exitCode !== null
    ? `${onNodes([task], nodes)} with exit code ${task.exitCode}`
    : `${onNodes([task], nodes)}: ${explainTaskFailure(task, service, nodes)}`
}

function describeWait(snapshot: JobSnapshot): string {
  const { tasks, nodes } = snapshot
  const unfinished = tasks.filter(({ phase }) => phase !== 'complete' && phase !== 'failed')
  const reason = describeDownNodes(unfinished, nodes) ?? describeTaskProblem(snapshot)
  if (reason !== null) return `The job is waiting: ${reason}`
  if (tasks.length === 0) return 'The job has no task yet; it needs an active node that meets its constraints'
  return `The job is waiting for its task to start${onNodes(unfinished, nodes)}`
}

const MAX_OUTPUT_LINES = 20
const MAX_OUTPUT_TASKS = 3
const MAX_LINE_LENGTH = 1000
const LOG_ATTEMPTS = 3
const LOG_RETRY_DELAY_MS = 500

/**
 * Returns the last log lines of the most recent failed or completed tasks. Lines are selected by task ID
 * instead of by time, because the nodes' clocks may differ.
 */
export async function readJobOutput(
  engine: Engine,
  tasks: readonly Task[],
  hasFailed: boolean,
  signal: AbortSignal,
): Promise<string[]> {
  const outputTasks = tasks
    .filter(({ phase, containerId }) => containerId !== null && phase === (hasFailed ? 'failed' : 'complete'))
    .toSorted((a, b) => a.since.localeCompare(b.since))
    .slice(hasFailed ? -1 : -MAX_OUTPUT_TASKS)
  const tail = Math.floor(MAX_OUTPUT_LINES / outputTasks.length)
  const outputs = await Promise.all(
    outputTasks.map(async (task) => {
      const lines = await readTaskOutput(engine, task, tail, signal)
      return outputTasks.length === 1 ? lines : lines.map((line) => `${task.name} | ${line}`)
    }),
  )
  return outputs.flat()
}

/**
 * Reads a task's log. A busy node may not respond to a log request, so this function retries after an error.
 * It also retries if a failed task's log is empty.
 */
async function readTaskOutput(
  engine: Engine,
  task: Task,
  tail: number,
  signal: AbortSignal,
): Promise<string[]> {
  for (let attempt = 1; ; attempt += 1) {
    const isLast = attempt === LOG_ATTEMPTS || signal.aborted
    const { lines, error } = await tryReadLogTail(engine, { kind: 'task', id: task.id, tail }, signal)
    const output = lines.map(({ text }) => text.slice(0, MAX_LINE_LENGTH))
    if (error && isLast) return [...output, `The output of ${task.name} could not be read: ${error.message}`]
    if (!error && (output.length > 0 || task.phase === 'complete' || isLast)) return output
    await pause(LOG_RETRY_DELAY_MS * attempt, signal)
  }
}
