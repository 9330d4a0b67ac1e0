// Follows a drain until the node runs no task any more.
import type { Availability } from '../../../shared/model/node.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Engine } from '../docker/engine.ts'
import { listed } from './consequence.ts'
import { JOB_TIMEOUT_MS, TASK_STOP_TIMEOUT_MS } from './deadlines.ts'
import { getNode } from '../state/read/nodes.ts'
import { rawServices } from '../state/read/rawServices.ts'
import { normalizeService } from '../state/records/serviceRecord.ts'
import { readTasks } from './readTasks.ts'
import type { Follower, Sighting } from './sighting.ts'

interface DrainLook {
  readonly name: string
  readonly availability: Availability
  readonly down: boolean
  readonly tasks: readonly Pick<Task, 'id' | 'phase'>[]
  /** Names of jobs that go on here: a drain does not stop them. */
  readonly jobs: readonly string[]
}

/** GET /nodes/{id} and GET /tasks of that node only; GET /services once for a job that goes on there. */
export function followDrain(nodeId: string): Follower {
  const seen = new Set<string>()
  const jobNames = new Map<string, string>()
  return {
    resume: () => {},
    look: async (engine, nodes, signal) => {
      const node = await getNode(engine, nodeId, signal)
      const names = { service: () => undefined, nodeName: (id: string) => nodes.get(id)?.hostname }
      const tasks = await readTasks(engine, { node: [nodeId] }, names, signal)
      const jobs = await jobsAmong(tasks, jobNames, engine, signal)
      return drainSighting(
        { name: node.hostname, availability: node.availability, down: node.state === 'down', tasks, jobs },
        seen,
      )
    },
  }
}

/** @param names by service id, those read before; grows */
async function jobsAmong(
  tasks: readonly Task[],
  names: Map<string, string>,
  engine: Engine,
  signal: AbortSignal,
): Promise<string[]> {
  // Only of a job's task is it wanted that it completes.
  const going = tasks.filter(
    ({ phase, desiredState }) => desiredState === 'complete' && (phase === 'running' || phase === 'starting'),
  )
  const ids = [...new Set(going.map(({ serviceId }) => serviceId))]
  const unread = ids.filter((id) => !names.has(id))
  if (unread.length > 0) {
    for (const { id, name } of (await rawServices(engine, unread, signal)).map(normalizeService))
      names.set(id, name)
  }
  return ids.flatMap((id) => names.get(id) ?? [])
}

/** @param seen ids of all tasks that were ever seen here during the drain; grows */
export function drainSighting(
  { name, availability, down, tasks, jobs }: DrainLook,
  seen: Set<string>,
): Sighting {
  const left = tasks.filter(
    ({ phase }) => phase === 'running' || phase === 'starting' || phase === 'stopping',
  )
  for (const { id } of left) seen.add(id)
  const progress = { done: seen.size - left.length, total: seen.size }
  if (availability !== 'drain') {
    const detail = `Someone set ${name} to ${availability} meanwhile`
    return { state: 'superseded', progress, detail, log: [detail] }
  }
  const wanted = left.filter(({ phase }) => phase !== 'stopping')
  if (left.length === 0 || (down && wanted.length === 0)) {
    const detail = down
      ? `${name} is down; its tasks were given to other nodes`
      : `${name} is drained: no task runs on it`
    return { state: 'converged', progress, detail, log: [detail] }
  }
  const detail = left.length === 1 ? '1 task has yet to leave' : `${left.length} tasks have yet to leave`
  const because =
    jobs.length === 0
      ? ''
      : jobs.length === 1
        ? `; the job ${listed(jobs)} runs to its end first`
        : `; the jobs ${listed(jobs)} run to their end first`
  const timeoutMs = jobs.length > 0 && !down ? JOB_TIMEOUT_MS : TASK_STOP_TIMEOUT_MS
  return {
    state: 'running',
    progress,
    detail: `${detail} ${name}${down ? ', which is down' : ''}${because}`,
    log: [],
    timeoutMs,
  }
}
