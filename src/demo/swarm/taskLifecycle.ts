// Simulates a task's lifecycle with Docker's states, messages, errors and typical durations.
import { DEFAULT_STOP_GRACE_MS, RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import { getPath, numberOf } from '#shared/util/json.ts'
import { NS_PER_MS } from '#shared/util/unitSizes.ts'
import type { DemoService, DemoTask, TaskState } from '../swarmObjectSchemas.ts'
import { isPastRunning } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'
import { placeTask, checkAssignedNode } from './scheduler.ts'

/** Swarm's TaskHistoryRetentionLimit: the tasks retained per slot, including the current task. */
const TASK_HISTORY_LIMIT = 5

export interface TaskOptions {
  /** Null for a global service, whose tasks are identified by node instead of by slot. */
  readonly slot: number | null
  readonly nodeId: string | null
  readonly desired: TaskState
  readonly jobIteration?: number
  /** The creation time in epoch milliseconds. Defaults to now. */
  readonly createdMs?: number
}

/** Creates a task from the service's current spec. Call `startTask` to run it. */
export function createTask(cluster: Cluster, service: DemoService, options: TaskOptions): DemoTask {
  const now = options.createdMs ?? cluster.clock.now()
  const stamp = cluster.clock.stamp(now)
  const task: DemoTask = {
    id: cluster.random.id(),
    version: cluster.nextIndex(),
    createdAt: stamp,
    createdMs: now,
    updatedAt: stamp,
    serviceId: service.ID,
    slot: options.slot,
    slotKey: options.slot === null ? (options.nodeId ?? '') : String(options.slot),
    nodeId: options.nodeId,
    spec: service.Spec.TaskTemplate,
    endpoint: service.Spec.EndpointSpec,
    jobIteration: options.jobIteration ?? null,
    desired: options.desired,
    state: 'new',
    message: 'created',
    err: null,
    exitCode: 0,
    containerId: null,
    pid: 0,
    since: stamp,
    startedMs: null,
    endedMs: null,
    addressTail: cluster.random.between(3, 254),
    alarm: null,
  }
  cluster.addTask(task)
  pruneTaskHistory(cluster, task)
  return task
}

export function startTask(cluster: Cluster, task: DemoTask): void {
  afterRandomDelay(cluster, task, 20, 80, () => {
    setTaskState(cluster, task, 'pending', 'pending task scheduling')
    if (task.state === 'pending') afterRandomDelay(cluster, task, 20, 120, () => scheduleTask(cluster, task))
  })
}

/** Marks the task as running since `startedMs`, skipping the earlier states. Used for the demo's initial tasks. */
export function seedRunningTask(cluster: Cluster, task: DemoTask, nodeId: string, startedMs: number): void {
  if (task.nodeId === null) cluster.assignTask(task, nodeId)
  cluster.setState(task, 'running')
  task.message = 'started'
  task.since = cluster.clock.stamp(startedMs)
  task.updatedAt = task.since
  task.startedMs = startedMs
  assignContainer(cluster, task)
  task.pid = cluster.random.between(1000, 400_000)
}

/** Stops the task. `remove` also deletes it, as Docker does when a service is scaled down or removed. */
export function stopTask(cluster: Cluster, task: DemoTask, desired: 'shutdown' | 'remove'): void {
  if (task.desired === 'remove') return
  task.desired = desired
  cluster.touchTask(task)
  if (isPastRunning(task.state)) {
    if (desired === 'remove') cluster.removeTask(task)
    return
  }
  cluster.clock.cancel(task.alarm)
  cluster.pending.delete(task)
  const end = (): void => {
    setTaskState(cluster, task, 'shutdown', 'shutdown')
    if (task.desired === 'remove') cluster.removeTask(task)
  }
  // As process 1, `sleep` ignores SIGTERM, so Docker kills it after the grace period.
  const graceMs =
    task.state === 'running' && getSleepMs(task) !== null
      ? numberOf(getPath(task.spec, 'ContainerSpec', 'StopGracePeriod')) / NS_PER_MS || DEFAULT_STOP_GRACE_MS
      : 0
  if (task.containerId === null) end()
  else afterRandomDelay(cluster, task, graceMs + 150, graceMs + 900, end)
}

/** A task whose command is `sleep SECONDS` exits with 0 after that time. */
function getSleepMs({ spec }: DemoTask): number | null {
  const words = ['Command', 'Args'].flatMap((field) => getPath(spec, 'ContainerSpec', field) ?? [])
  return words[0] === 'sleep' && Number.isFinite(Number(words[1])) ? Number(words[1]) * 1000 : null
}

/** Starts a replacement task that was held in the `ready` state. */
export function releaseTask(cluster: Cluster, task: DemoTask): void {
  if (task.desired !== 'ready') return
  task.desired = 'running'
  cluster.touchTask(task)
  if (task.state === 'ready') afterRandomDelay(cluster, task, 20, 60, () => launch(cluster, task))
}

export function failTask(cluster: Cluster, task: DemoTask, exitCode: number, err: string): void {
  cluster.clock.cancel(task.alarm)
  task.exitCode = exitCode
  setTaskState(cluster, task, 'failed', task.message, err)
}

export function rejectTask(cluster: Cluster, task: DemoTask, message: string, err: string): void {
  cluster.clock.cancel(task.alarm)
  setTaskState(cluster, task, 'rejected', message, err)
}

/** Tries again to schedule all pending tasks. Call this after a change that may let a node accept them. */
export function retryPending(cluster: Cluster): void {
  for (const task of cluster.pending) {
    if (!task.alarm?.run) afterRandomDelay(cluster, task, 50, 150, () => scheduleTask(cluster, task))
  }
}

function scheduleTask(cluster: Cluster, task: DemoTask): void {
  const service = cluster.services.get(task.serviceId)
  if (!service || task.state !== 'pending') return
  const assignedNode = task.nodeId === null ? null : cluster.nodes.get(task.nodeId)
  let reason: string | null = null
  if (assignedNode) {
    reason = checkAssignedNode(cluster, assignedNode, service, task)
  } else {
    const placement = placeTask(cluster, service, task)
    if ('node' in placement) cluster.assignTask(task, placement.node.ID)
    else reason = placement.reason
  }
  if (reason === null) {
    cluster.pending.delete(task)
    setTaskState(cluster, task, 'assigned', 'scheduler assigned task to node')
    afterRandomDelay(cluster, task, 30, 120, () => prepare(cluster, task))
    return
  }
  cluster.pending.add(task)
  if (task.err !== reason) setTaskState(cluster, task, 'pending', 'pending task scheduling', reason)
}

function prepare(cluster: Cluster, task: DemoTask): void {
  setTaskState(cluster, task, 'accepted', 'accepted')
  afterRandomDelay(cluster, task, 30, 100, () => {
    setTaskState(cluster, task, 'preparing', 'preparing')
    afterRandomDelay(cluster, task, 350, 1500, () => {
      const image = task.spec.ContainerSpec?.Image ?? ''
      if (tagOf(image).includes('missing')) {
        setTaskState(cluster, task, 'rejected', 'preparing', `No such image: ${image}`)
        return
      }
      assignContainer(cluster, task)
      setTaskState(cluster, task, 'ready', 'prepared')
      if (task.state === 'ready' && task.desired !== 'ready')
        afterRandomDelay(cluster, task, 20, 60, () => launch(cluster, task))
    })
  })
}

function launch(cluster: Cluster, task: DemoTask): void {
  setTaskState(cluster, task, 'starting', 'starting')
  const image = task.spec.ContainerSpec?.Image ?? ''
  const hasHealthCheck = (task.spec.ContainerSpec?.Healthcheck?.Test?.[0] ?? 'NONE') !== 'NONE'
  afterRandomDelay(cluster, task, hasHealthCheck ? 500 : 150, hasHealthCheck ? 1500 : 600, () => {
    if (tagOf(image).includes('broken')) {
      task.exitCode = 1
      setTaskState(cluster, task, 'failed', 'started', 'task: non-zero exit (1)')
      return
    }
    task.startedMs = cluster.clock.now()
    task.pid = cluster.random.between(1000, 400_000)
    setTaskState(cluster, task, 'running', 'started')
    const isRunOnce = cluster.services.get(task.serviceId)?.Spec.Labels?.[RUN_ONCE_LABEL] === 'true'
    const sleepMs = getSleepMs(task)
    if (task.desired === 'complete' || isRunOnce || sleepMs !== null)
      afterRandomDelay(cluster, task, sleepMs ?? 6000, sleepMs ?? 18_000, () =>
        setTaskState(cluster, task, 'complete', 'finished'),
      )
  })
}

function setTaskState(
  cluster: Cluster,
  task: DemoTask,
  state: TaskState,
  message: string,
  err: string | null = null,
): void {
  if (isPastRunning(task.state) || !cluster.tasks.has(task.id)) return
  cluster.setState(task, state)
  task.message = message
  task.err = err
  task.since = cluster.clock.stamp()
  if (isPastRunning(state)) {
    task.endedMs = cluster.clock.now()
    task.pid = 0
    cluster.pending.delete(task)
  }
  cluster.touchTask(task)
  cluster.onTaskChange(task)
}

function afterRandomDelay(
  cluster: Cluster,
  task: DemoTask,
  low: number,
  high: number,
  run: () => void,
): void {
  cluster.clock.cancel(task.alarm)
  task.alarm = cluster.clock.after(cluster.random.between(low, high), run)
}

function assignContainer(cluster: Cluster, task: DemoTask): void {
  task.containerId = cluster.random.hex(64)
}

function tagOf(image: string): string {
  const reference = image.split('@', 1)[0] ?? ''
  const colon = reference.lastIndexOf(':')
  return colon > reference.lastIndexOf('/') ? reference.slice(colon + 1) : ''
}

function pruneTaskHistory(cluster: Cluster, task: DemoTask): void {
  const attempts = cluster.attempts(task.serviceId, task.slotKey)
  const finishedTasks = attempts.filter((other) => isPastRunning(other.state) && isPastRunning(other.desired))
  for (const old of finishedTasks.slice(0, Math.max(0, attempts.length - TASK_HISTORY_LIMIT)))
    cluster.removeTask(old)
}
