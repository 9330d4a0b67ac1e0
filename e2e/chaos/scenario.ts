// Sets up the swarm for the chaos test, and resets the workloads between steps.
import type { Destination } from './destination.ts'
import { type Lab, MANAGER, NODES, retry, type Task } from './lab.ts'
import { initialLocations, stackFile } from './stackFile.ts'
import { OPERATION_TIMEOUT_S, type Swarmdeck } from './swarmdeck.ts'
import {
  BULK_PREFIX,
  forWorkloads,
  HOST_FOLDER,
  mapWorkloads,
  serviceName,
  SHELL_IMAGE,
  SQLITE_IMAGE,
  STACK,
  unpinnedWorkloads,
  type WorkloadName,
  workloadNames,
  workloads,
} from './workloads.ts'

/**
 * A filler service that runs on the same node as an unpinned workload. Its tasks make that node look busy,
 * so Swarm prefers another node when it reschedules the workload.
 */
const fillerName = (workload: WorkloadName): string => `crowd-${workload}`

export interface Snapshot {
  readonly task: Task
  readonly writes: ReadonlySet<string>
}
type Snapshots = Readonly<Record<WorkloadName, Snapshot>>

export async function setUp(lab: Lab, swarmdeck: Swarmdeck, destination: Destination): Promise<Snapshots> {
  await lab.control('databases')
  await lab.control('sqlite')
  for (const image of [SHELL_IMAGE, SQLITE_IMAGE, workloads.db.image])
    await Promise.all(NODES.map((node) => lab.docker(node, 'pull', '--quiet', image)))
  // On a busy machine, a late heartbeat must not count as a node failure.
  await lab.docker(MANAGER, 'swarm', 'update', '--dispatcher-heartbeat=10s', '--task-history-limit=2')
  await lab.waitForNodes()
  await swarmdeck.install(destination.draft)
  await Promise.all(NODES.map((node) => lab.shell(node, `mkdir -p ${HOST_FOLDER}`)))
  const onManager = mapWorkloads((workload) => ({ ...initialLocations[workload], node: MANAGER }))
  const compose = stackFile(onManager, () => 'initial')
  await swarmdeck.data('POST', '/api/swarm/deploy-stack', { name: STACK, compose, wait: OPERATION_TIMEOUT_S })
  // Each volume gets an old copy. The manager's copy comes first in a list of nodes.
  for (const workload of workloadNames.filter((each) => each !== 'bind')) {
    const { task } = await observe(lab, workload)
    const node = task.node === initialLocations[workload].node ? 'node3' : initialLocations[workload].node
    const { status, detail } = await swarmdeck.act({
      kind: 'service.move',
      service: serviceName(workload),
      node,
      image: SHELL_IMAGE,
    })
    if (status !== 'succeeded') throw new Error(`The first move of ${workload} ${status}: ${detail}`)
  }
  const snapshots = await forWorkloads((workload) => observe(lab, workload))
  // One other node keeps its empty folder, so `bind` can start there without its data. The third node lacks the
  // folder, so a move or restore has to create it.
  const withoutFolder = snapshots.bind.task.node === 'node3' ? 'node2' : 'node3'
  await lab.shell(withoutFolder, `rmdir ${HOST_FOLDER}`)
  for (const workload of unpinnedWorkloads)
    await createFillerService(lab, workload, snapshots[workload].task.node)
  return snapshots
}

export function observe(lab: Lab, workload: WorkloadName): Promise<Snapshot> {
  return retry(async () => {
    const tasks = await lab.findTasks(workload)
    const [task] = tasks
    if (task === undefined || tasks.length > 1) throw new Error(`${workload} has ${tasks.length} containers.`)
    await lab.assertSqliteIntact(workload, task)
    const writes = workload === 'bind' ? lab.readFolder(task.node, task.volume) : lab.readTask(workload, task)
    return { task, writes: await writes }
  })
}

/**
 * Restores the starting conditions for the next step:
 * - Each workload has enough data to make backups and moves slow.
 * - Each unpinned workload has no placement constraint, and runs on the same node as its filler service.
 */
export async function prepareWorkloads(lab: Lab, snapshots: Snapshots): Promise<Snapshots> {
  // Swarmdeck adds a placement constraint when it moves a service or restores it to a new volume. Remove that
  // constraint again. Swarm does not restart the task for this change.
  for (const workload of unpinnedWorkloads) {
    const service = serviceName(workload)
    const removals = (await lab.readConstraints(service)).map((each) => `--constraint-rm=${each}`)
    if (removals.length > 0) await updateService(lab, service, ...removals)
    const { node } = snapshots[workload].task
    if ((await lab.readConstraints(fillerName(workload))).includes(`node.hostname==${node}`)) continue
    await lab.docker(MANAGER, 'service', 'rm', fillerName(workload))
    await createFillerService(lab, workload, node)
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
  const replicas = await lab.inspectService(service, '{{.Spec.Mode.Replicated.Replicas}}')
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

async function createFillerService(lab: Lab, workload: WorkloadName, node: string): Promise<void> {
  const options = [
    `--name=${fillerName(workload)}`,
    '--replicas=2',
    `--constraint=node.hostname==${node}`,
    '--stop-signal=KILL',
  ]
  await lab.docker(MANAGER, 'service', 'create', '--detach', '--no-resolve-image', ...options, SHELL_IMAGE)
}

const updateService = (lab: Lab, service: string, ...options: string[]): Promise<string> =>
  retry(() => lab.docker(MANAGER, 'service', 'update', '--detach', '--no-resolve-image', ...options, service))
