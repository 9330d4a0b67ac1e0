// Random events in the simulated swarm: crashes, failed health checks and job runs.
import type { DemoTask } from '../swarmObjectSchemas.ts'
import { runsOutOfMemory, TOUR_RELEASE } from '../tour.ts'
import { shouldBeRunning } from './cluster.ts'
import type { Cluster } from './cluster.ts'
import { failTask } from './taskLifecycle.ts'
import type { Orchestrator } from './orchestrator.ts'

/**
 * The names of the services that crash, fail health checks or rerun as jobs. `crashes` maps each name to an
 * exit code.
 */
export interface IncidentConfig {
  readonly crashes: ReadonlyMap<string, number>
  readonly unhealthy: readonly string[]
  readonly repeats: readonly string[]
}

export function scheduleIncidents(
  cluster: Cluster,
  orchestrator: Orchestrator,
  config: IncidentConfig,
): void {
  const { random, clock } = cluster
  const every = (low: number, high: number, run: () => void): void => {
    clock.after(random.between(low, high), () => {
      run()
      every(low, high, run)
    })
  }
  if (cluster.isTour) {
    // A crash loop takes three exits of the same replica, which must fit into the simulation's warm-up.
    every(38_000, 40_000, () => {
      const [task] = listRunningTasks(cluster, TOUR_RELEASE.service).toSorted(
        (a, b) => (a.slot ?? 0) - (b.slot ?? 0),
      )
      // A crash during an update would roll the user's fix back.
      const isUpdating = cluster.services.get(task?.serviceId ?? '')?.UpdateStatus?.State === 'updating'
      if (task && runsOutOfMemory(task) && !isUpdating)
        failTask(cluster, task, 137, 'task: non-zero exit (137)')
    })
    return
  }
  const crashing = [...config.crashes.keys()]
  every(45_000, 120_000, () => {
    const name = random.pick(crashing)
    if (name === undefined) return
    const exitCode = config.crashes.get(name) ?? 1
    const task = runningTask(cluster, name)
    if (task) failTask(cluster, task, exitCode, `task: non-zero exit (${exitCode})`)
  })
  // Too rare to count as a crash loop, so that the demo does not fill up with problems.
  every(360_000, 600_000, () => {
    const task = runningTask(cluster, random.pick(config.unhealthy) ?? '')
    if (task) failTask(cluster, task, 137, 'task: non-zero exit (137): dockerexec: unhealthy container')
  })
  every(240_000, 300_000, () => {
    const service = cluster.services.get(cluster.serviceIdByName.get(random.pick(config.repeats) ?? '') ?? '')
    if (!service?.JobStatus) return
    service.JobStatus = {
      JobIteration: { Index: (service.JobStatus.JobIteration.Index ?? 0) + 1 },
      LastExecution: clock.stamp(),
    }
    cluster.touch(service)
    orchestrator.reconcile(service)
  })
}

const listRunningTasks = (cluster: Cluster, name: string): DemoTask[] =>
  [...cluster.tasksOf(cluster.serviceIdByName.get(name) ?? '')].filter(
    (task) => task.state === 'running' && shouldBeRunning(task),
  )

function runningTask(cluster: Cluster, name: string): DemoTask | undefined {
  return cluster.serviceIdByName.has(name) ? cluster.random.pick(listRunningTasks(cluster, name)) : undefined
}
