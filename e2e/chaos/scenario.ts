// Sets up the swarm for the chaos test, and resets the workloads between steps.
import { type Lab, MANAGER, NODES, retry, type Task } from './lab.ts'
import { initialLocations, stackFile } from './stackFile.ts'
import { OPERATION_TIMEOUT_S, type Swarmdeck } from './swarmdeck.ts'
import {
  BULK_PREFIX,
  forWorkloads,
  serviceName,
  SHELL_IMAGE,
  STACK,
  type WorkloadName,
  workloads,
} from './workloads.ts'

/**
 * A filler service that runs on the same node as the `floating` workload. Its tasks make that node look busy,
 * so Swarm prefers another node when it reschedules the workload.
 */
const FILLER_SERVICE = 'crowd'

export interface Snapshot {
  readonly task: Task
  readonly writes: ReadonlySet<string>
}
type Snapshots = Readonly<Record<WorkloadName, Snapshot>>

export async function setUp(lab: Lab, swarmdeck: Swarmdeck): Promise<Snapshots> {
  await lab.control('disk', '256m')
  await lab.control('databases')
  for (const image of [SHELL_IMAGE, workloads.db.image])
    await Promise.all(NODES.map((node) => lab.docker(node, 'pull', '--quiet', image)))
  // On a busy machine, a late heartbeat must not count as a node failure.
  await lab.docker(MANAGER, 'swarm', 'update', '--dispatcher-heartbeat=10s', '--task-history-limit=2')
  await lab.waitForNodes()
  await swarmdeck.install()
  const compose = stackFile(initialLocations, () => 'initial')
  await swarmdeck.data('POST', '/api/swarm/deploy-stack', { name: STACK, compose, wait: OPERATION_TIMEOUT_S })
  const snapshots = await forWorkloads((workload) => observe(lab, workload))
  await createFillerService(lab, snapshots.floating.task.node)
  return snapshots
}

export function observe(lab: Lab, workload: WorkloadName): Promise<Snapshot> {
  return retry(async () => {
    const tasks = await lab.findTasks(workload)
    const [task] = tasks
    if (task === undefined || tasks.length > 1) throw new Error(`${workload} has ${tasks.length} containers.`)
    return { task, writes: await lab.readTask(workload, task) }
  })
}

/**
 * Restores the starting conditions for the next step:
 * - Each workload has enough data to make backups and moves slow.
 * - The `floating` workload has no placement constraint, and runs on the same node as the filler service.
 */
export async function prepareWorkloads(lab: Lab, snapshots: Snapshots): Promise<Snapshots> {
  // Swarmdeck adds a placement constraint when it moves a service or restores it to a new volume. Remove that
  // constraint again. Swarm does not restart the task for this change.
  const floating = serviceName('floating')
  const removals = (await readConstraints(lab, floating)).map((each) => `--constraint-rm=${each}`)
  if (removals.length > 0) await updateService(lab, floating, ...removals)
  const { node } = snapshots.floating.task
  if (!(await readConstraints(lab, FILLER_SERVICE)).includes(`node.hostname==${node}`)) {
    await lab.docker(MANAGER, 'service', 'rm', FILLER_SERVICE)
    await createFillerService(lab, node)
  }
  return await forWorkloads(async (workload) => {
    const { task, writes } = snapshots[workload]
    if ([...writes].some((id) => id.startsWith(BULK_PREFIX))) return { task, writes }
    await lab.inContainer(task, workloads[workload].addBulk)
    return { task, writes: new Set([...writes, ...(await lab.readTask(workload, task))]) }
  })
}

/** Unpauses a workload and scales it to one replica. Returns a description of its previous state. */
export async function restartWorkload(lab: Lab, workload: WorkloadName): Promise<string> {
  const service = serviceName(workload)
  const replicas = await inspectService(lab, service, '{{.Spec.Mode.Replicated.Replicas}}')
  const format = '--format={{.Node}} {{.CurrentState}} {{.Error}}'
  const [newest] = (await lab.docker(MANAGER, 'service', 'ps', '--no-trunc', format, service)).split('\n')
  let paused = 0
  for (const { node, container } of await lab.findTasks(workload)) {
    if ((await lab.docker(node, 'inspect', '--format={{.State.Paused}}', container)) !== 'true') continue
    await lab.docker(node, 'unpause', container)
    paused += 1
  }
  await updateService(lab, service, '--replicas=1')
  return `${replicas} replicas, ${paused} paused, newest task: ${newest || 'none'}`
}

async function createFillerService(lab: Lab, node: string): Promise<void> {
  const options = [
    `--name=${FILLER_SERVICE}`,
    '--replicas=2',
    `--constraint=node.hostname==${node}`,
    '--stop-signal=KILL',
  ]
  await lab.docker(MANAGER, 'service', 'create', '--detach', '--no-resolve-image', ...options, SHELL_IMAGE)
}

const inspectService = (lab: Lab, service: string, format: string): Promise<string> =>
  lab.docker(MANAGER, 'service', 'inspect', `--format=${format}`, service)

async function readConstraints(lab: Lab, service: string): Promise<string[]> {
  const format = '{{with .Spec.TaskTemplate.Placement}}{{range .Constraints}}{{println .}}{{end}}{{end}}'
  return (await inspectService(lab, service, format)).split('\n').filter((line) => line !== '')
}

const updateService = (lab: Lab, service: string, ...options: string[]): Promise<string> =>
  retry(() => lab.docker(MANAGER, 'service', 'update', '--detach', '--no-resolve-image', ...options, service))
