// Polls a drain until no tasks are left on the node.
import type { Availability } from '#shared/model/swarm/node.ts'
import { isWaitingOnNode, type Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../docker/engine.ts'
import { formatList } from './previewText.ts'
import { JOB_TIMEOUT_MS, TASK_STOP_TIMEOUT_MS } from '../jobs/timeouts.ts'
import { getNode } from '../state/read/nodes.ts'
import { listRawServices } from '../state/read/rawServices.ts'
import { normalizeService } from '../state/records/serviceRecord.ts'
import { readTasks } from './readTasks.ts'
import type { ProgressPoller, PollStatus } from './progressPoller.ts'

interface DrainSnapshot {
  readonly name: string
  readonly availability: Availability
  readonly down: boolean
  readonly tasks: readonly Pick<Task, 'id' | 'phase' | 'desiredState'>[]
  /** Names of the jobs running on the node. A drain does not stop them. */
  readonly jobs: readonly string[]
}

/** Polls the node and its tasks. If a job is running on the node, its name is looked up once for the status. */
export function watchDrain(nodeId: string): ProgressPoller {
  const seen = new Set<string>()
  const jobNames = new Map<string, string>()
  return {
    resume: () => {},
    poll: async (engine, nodes, signal) => {
      const node = await getNode(engine, nodeId, signal)
      const names = { service: () => undefined, nodeName: (id: string) => nodes.get(id)?.hostname }
      const tasks = await readTasks(engine, { node: [nodeId] }, signal, names)
      const jobs = await findActiveJobNames(tasks, jobNames, engine, signal)
      return getDrainStatus(
        { name: node.hostname, availability: node.availability, down: node.state === 'down', tasks, jobs },
        seen,
      )
    },
  }
}

/** @param names cache of job names by service id; this function adds to it */
async function findActiveJobNames(
  tasks: readonly Task[],
  names: Map<string, string>,
  engine: Engine,
  signal: AbortSignal,
): Promise<string[]> {
  // Only job tasks have the desired state `complete`.
  const active = tasks.filter(
    ({ phase, desiredState }) => desiredState === 'complete' && (phase === 'running' || phase === 'starting'),
  )
  const ids = [...new Set(active.map(({ serviceId }) => serviceId))]
  const unread = ids.filter((id) => !names.has(id))
  if (unread.length > 0) {
    for (const { id, name } of (await listRawServices(engine, unread, signal)).map(normalizeService))
      names.set(id, name)
  }
  return ids.flatMap((id) => names.get(id) ?? [])
}

/** @param seen the IDs of all tasks seen on the node during the drain. This function adds new IDs to it. */
export function getDrainStatus(
  { name, availability, down, tasks, jobs }: DrainSnapshot,
  seen: Set<string>,
): PollStatus {
  // Swarm moves a task that it holds back only when the restart delay has passed.
  const remaining = tasks.filter(
    (task) => ['running', 'starting', 'stopping'].includes(task.phase) && !isWaitingOnNode(task),
  )
  for (const { id } of remaining) seen.add(id)
  const progress = { done: seen.size - remaining.length, total: seen.size }
  if (availability !== 'drain') {
    const detail = `Someone set ${name} to ${availability} during the drain`
    return { state: 'superseded', progress, detail, log: [detail] }
  }
  const active = remaining.filter(({ phase }) => phase !== 'stopping')
  if (remaining.length === 0 || (down && active.length === 0)) {
    const detail = down
      ? `${name} is down; its tasks were rescheduled to other nodes`
      : `${name} is drained: no tasks are running on it`
    return { state: 'converged', progress, detail, log: [detail] }
  }
  const detail = remaining.length === 1 ? '1 task is still on' : `${remaining.length} tasks are still on`
  const reason =
    jobs.length === 0
      ? ''
      : jobs.length === 1
        ? `; waiting for job ${formatList(jobs)} to finish`
        : `; waiting for jobs ${formatList(jobs)} to finish`
  const timeoutMs = jobs.length > 0 && !down ? JOB_TIMEOUT_MS : TASK_STOP_TIMEOUT_MS
  return {
    state: 'running',
    progress,
    detail: `${detail} ${name}${down ? ', which is down' : ''}${reason}`,
    log: [],
    timeoutMs,
  }
}
