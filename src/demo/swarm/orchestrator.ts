// Reconciles tasks with the desired state: replicas, global services, jobs, restarts, updates and drained nodes.
import { DEFAULT_RESTART_DELAY_MS } from '#shared/model/swarm/service.ts'
import { NS_PER_MS } from '#shared/util/unitSizes.ts'
import { type DemoNode, type DemoService, type DemoTask, isPastRunning } from '../swarmObjectSchemas.ts'
import { emitServiceEvent, getEventFields } from './emitEvents.ts'
import { type Cluster, shouldBeRunning } from './cluster.ts'
import { parseConstraints, satisfies } from './constraints.ts'
import { reconcileGlobalJob, reconcileReplicatedJob } from './jobs.ts'
import { createTask, releaseTask, rejectTask, retryPending, startTask, stopTask } from './taskLifecycle.ts'
import { type RolloutEnd, Rollout } from './rollout.ts'
import { isDirty } from './isTaskDirty.ts'

export class Orchestrator {
  readonly #cluster: Cluster
  readonly #rollouts = new Map<string, Rollout>()
  readonly #restarts = new Map<string, number>()
  /** The tasks that wait out their restart delay. */
  readonly #delayed = new Set<DemoTask>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.onTaskChange = (task) => this.#taskChanged(task)
  }

  /** Call after a service is created or updated. `rollback` means that its previous spec was restored. */
  serviceChanged(service: DemoService, kind: 'update' | 'rollback' = 'update'): void {
    this.#rollouts.get(service.ID)?.cancel()
    this.#rollouts.delete(service.ID)
    this.reconcile(service)
    if (service.Spec.Mode.ReplicatedJob || service.Spec.Mode.GlobalJob) return
    const dirty = new Set<string>()
    const constraints = parseConstraints(service.Spec.TaskTemplate.Placement?.Constraints)
    for (const task of this.#cluster.tasksOf(service.ID)) {
      const node = task.slot === null ? this.#cluster.nodes.get(task.slotKey) : undefined
      if (node !== undefined && !satisfies(node, constraints)) continue
      if (this.#holdsSlot(service, task) && isDirty(this.#cluster, service, task)) dirty.add(task.slotKey)
    }
    if (dirty.size > 0) this.#startRollout(service, [...dirty], kind)
    else if (kind === 'rollback') this.#endRollout(service, kind, { kind: 'completed' })
  }

  serviceRemoved(service: DemoService): void {
    this.#rollouts.get(service.ID)?.cancel()
    this.#rollouts.delete(service.ID)
    for (const task of this.#cluster.tasksOf(service.ID)) stopTask(this.#cluster, task, 'remove')
  }

  reconcile(service: DemoService): void {
    const { Mode } = service.Spec
    if (Mode.Global) this.#reconcileGlobal(service)
    else if (Mode.ReplicatedJob) reconcileReplicatedJob(this.#cluster, service)
    else if (Mode.GlobalJob) reconcileGlobalJob(this.#cluster, service)
    else this.#reconcileReplicated(service, Mode.Replicated?.Replicas ?? 1)
  }

  nodeChanged(node: DemoNode): void {
    // Iterate over a copy. Rejecting a task can add its replacement to this node's task set during the loop.
    const tasks = Array.from(this.#cluster.tasksOn(node.ID))
    for (const task of tasks) {
      const service = this.#cluster.services.get(task.serviceId)
      if (!service || !shouldBeRunning(task) || isPastRunning(task.state)) continue
      if (node.Spec.Availability === 'drain') {
        // As in swarmkit, draining does not affect jobs, and moves a delayed replica only after its delay.
        if (task.jobIteration === null && !this.#delayed.has(task)) this.#reschedule(service, task)
      } else if (!satisfies(node, parseConstraints(task.spec.Placement?.Constraints)))
        rejectTask(
          this.#cluster,
          task,
          'task rejected by constraint enforcer',
          'assigned node no longer meets constraints',
        )
    }
    for (const service of this.#cluster.services.values())
      if (service.Spec.Mode.Global || service.Spec.Mode.GlobalJob) this.reconcile(service)
    retryPending(this.#cluster)
  }

  #holdsSlot(service: DemoService, task: DemoTask): boolean {
    return this.#cluster.updatableTasks(service, task.slotKey).includes(task)
  }

  #reschedule(service: DemoService, task: DemoTask): void {
    stopTask(this.#cluster, task, 'shutdown')
    if (task.slot === null || service.Spec.TaskTemplate.RestartPolicy?.Condition === 'none') return
    startTask(
      this.#cluster,
      createTask(this.#cluster, service, { slot: task.slot, nodeId: null, desired: 'running' }),
    )
  }

  #reconcileReplicated(service: DemoService, replicas: number): void {
    const slots = new Map<number, DemoTask[]>()
    for (const task of this.#cluster.tasksOf(service.ID)) {
      if (task.slot === null || !this.#holdsSlot(service, task)) continue
      const slotTasks = slots.get(task.slot)
      if (slotTasks) slotTasks.push(task)
      else slots.set(task.slot, [task])
    }
    for (let slot = 1, missing = replicas - slots.size; missing > 0; slot++) {
      if (slots.has(slot)) continue
      missing -= 1
      startTask(this.#cluster, createTask(this.#cluster, service, { slot, nodeId: null, desired: 'running' }))
    }
    if (slots.size <= replicas) return
    const isRunning = (tasks: readonly DemoTask[]): number =>
      tasks.some((task) => task.state === 'running') ? 1 : 0
    const removalOrder = [...slots].sort(
      ([left, leftTasks], [right, rightTasks]) =>
        isRunning(leftTasks) - isRunning(rightTasks) || right - left,
    )
    for (const [slot] of removalOrder.slice(0, slots.size - replicas))
      for (const task of this.#cluster.attempts(service.ID, String(slot)))
        stopTask(this.#cluster, task, 'remove')
  }

  #reconcileGlobal(service: DemoService): void {
    const constraints = parseConstraints(service.Spec.TaskTemplate.Placement?.Constraints)
    for (const node of this.#cluster.nodes.values()) {
      const fits = node.Spec.Availability !== 'drain' && satisfies(node, constraints)
      const tasks = this.#cluster.desiredTasks(service.ID, node.ID)
      if (!fits) for (const task of tasks) stopTask(this.#cluster, task, 'shutdown')
      else if (
        this.#cluster.updatableTasks(service, node.ID).length === 0 &&
        node.Spec.Availability === 'active' &&
        node.Status.State === 'ready'
      )
        startTask(
          this.#cluster,
          createTask(this.#cluster, service, { slot: null, nodeId: node.ID, desired: 'running' }),
        )
    }
  }

  #taskChanged(task: DemoTask): void {
    this.#rollouts.get(task.serviceId)?.taskChanged(task)
    if (!isPastRunning(task.state)) return
    this.#restart(task)
    retryPending(this.#cluster)
  }

  #restart(task: DemoTask): void {
    const service = this.#cluster.services.get(task.serviceId)
    if (!service || task.desired === 'shutdown' || task.desired === 'remove') return
    const policy = service.Spec.TaskTemplate.RestartPolicy
    const delayMs = typeof policy?.Delay === 'number' ? policy.Delay / NS_PER_MS : DEFAULT_RESTART_DELAY_MS
    if (task.jobIteration !== null) {
      const reconcileJob = (): void => {
        if (this.#cluster.services.get(service.ID) === service) this.reconcile(service)
      }
      if (task.state === 'complete') return void this.#cluster.clock.after(100, reconcileJob)
      stopTask(this.#cluster, task, 'shutdown')
      const key = `${service.ID}/${task.slotKey}/${task.jobIteration}`
      const attempts = (this.#restarts.get(key) ?? 0) + 1
      this.#restarts.set(key, attempts)
      if (policy?.Condition !== 'none' && attempts <= (policy?.MaxAttempts || Infinity))
        this.#cluster.clock.after(delayMs, reconcileJob)
      return
    }
    // A replacement task is normally scheduled at once and then waits in `ready` for the restart delay. If the
    // old task failed before it could start, delay the scheduling too, to avoid a tight failure loop.
    const wasWaiting = task.desired === 'ready'
    stopTask(this.#cluster, task, 'shutdown')
    const condition = policy?.Condition ?? 'any'
    const key = `${service.ID}/${task.slotKey}`
    const attempts = (this.#restarts.get(key) ?? 0) + 1
    const isFailure = task.state === 'failed' || task.state === 'rejected'
    if (condition === 'none' || (condition === 'on-failure' && !isFailure)) return
    if (policy?.MaxAttempts && attempts > policy.MaxAttempts) return
    this.#restarts.set(key, attempts)
    const replacement = createTask(this.#cluster, service, {
      slot: task.slot,
      nodeId: task.slot === null ? task.nodeId : null,
      desired: 'ready',
    })
    if (!wasWaiting) startTask(this.#cluster, replacement)
    this.#delayed.add(replacement)
    this.#cluster.clock.after(delayMs, () => {
      this.#delayed.delete(replacement)
      if (replacement.desired !== 'ready') return
      if (this.#cluster.nodes.get(replacement.nodeId ?? '')?.Spec.Availability === 'drain')
        return this.#reschedule(service, replacement)
      releaseTask(this.#cluster, replacement)
      if (wasWaiting) startTask(this.#cluster, replacement)
    })
  }

  #startRollout(service: DemoService, slotKeys: readonly string[], kind: 'update' | 'rollback'): void {
    for (const slotKey of slotKeys) this.#restarts.delete(`${service.ID}/${slotKey}`)
    if (kind === 'update') {
      const before = getEventFields(service)
      service.UpdateStatus = {
        State: 'updating',
        StartedAt: this.#cluster.clock.stamp(),
        Message: 'update in progress',
      }
      this.#cluster.touch(service)
      emitServiceEvent(this.#cluster, 'update', service, before)
    }
    const rollout = new Rollout(this.#cluster, service, slotKeys, kind, (end) =>
      this.#endRollout(service, kind, end),
    )
    this.#rollouts.set(service.ID, rollout)
    rollout.start()
  }

  #endRollout(service: DemoService, kind: 'update' | 'rollback', end: RolloutEnd): void {
    this.#rollouts.delete(service.ID)
    const before = getEventFields(service)
    const started = service.UpdateStatus?.StartedAt
    const base = started === undefined ? {} : { StartedAt: started }
    const CompletedAt = this.#cluster.clock.stamp()
    const reason = end.kind === 'failed' ? `due to failure or early termination of task ${end.taskId}` : ''
    const rollbackSpec =
      kind === 'update' && service.Spec.UpdateConfig?.FailureAction === 'rollback' && service.PreviousSpec
    if (end.kind === 'completed')
      service.UpdateStatus =
        kind === 'update'
          ? { State: 'completed', ...base, CompletedAt, Message: 'update completed' }
          : { State: 'rollback_completed', ...base, CompletedAt, Message: 'rollback completed' }
    else if (kind === 'rollback')
      service.UpdateStatus = { State: 'rollback_paused', ...base, Message: `rollback paused ${reason}` }
    else if (rollbackSpec)
      service.UpdateStatus = { State: 'rollback_started', ...base, Message: `update rolled back ${reason}` }
    else service.UpdateStatus = { State: 'paused', ...base, Message: `update paused ${reason}` }
    if (end.kind === 'failed' && rollbackSpec) {
      service.Spec = rollbackSpec
      delete service.PreviousSpec
    }
    this.#cluster.touch(service)
    emitServiceEvent(this.#cluster, 'update', service, before)
    if (end.kind === 'failed' && rollbackSpec) this.serviceChanged(service, 'rollback')
  }
}
