// A demo swarm with the events that happen outside Swarmdeck, or between two deploys.
import { posix } from 'node:path'
import { expect } from 'vitest'
import { filesOf } from '../../demo/containerFiles.ts'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { volumesOf } from '../../demo/http/volumeRoutes.ts'
import { connectTestApp, type LabApp } from '../lab/labApp.ts'
import { clientOf, runToSuccess } from '../storage/volumeMigrationFixture.ts'

export interface HazardSwarm extends LabApp {
  readonly engine: DemoEngine
}

export async function startHazardSwarm(nodes = 3, speed = 1): Promise<HazardSwarm> {
  const engine = await startDemoEngine({ nodes, services: 0, randomEvents: false, speed })
  const app = await connectTestApp(
    () => ({ kind: 'demo', nodes, services: 1 }),
    () => [],
    false,
    { startDemo: async () => engine },
  )
  return { ...app, engine }
}

/** Gives a node another hostname, and waits until the app has seen it. */
export async function renameNode(swarm: HazardSwarm, nodeId: string, hostname: string): Promise<void> {
  const { cluster } = swarm.engine
  const node = cluster.nodes.get(nodeId) ?? expect.fail(`There is no node ${nodeId}.`)
  Object.assign(node.Description, { Hostname: hostname })
  cluster.touch(node)
  cluster.emit('node', 'update', nodeId, { name: hostname })
  for await (const change of clientOf(swarm).cluster.watch({ connectionId: swarm.connectionId }))
    if (change.nodes?.some((each) => each.id === nodeId && each.hostname === hostname)) return
}

/** The demo keeps a task's volume after the task only if the node's volumes were listed in the meantime. */
export function persistVolumes({ cluster }: DemoEngine): void {
  for (const node of cluster.nodes.values()) volumesOf(cluster, node)
}

export async function removeStackKeepingVolumes(swarm: HazardSwarm, stack: string): Promise<void> {
  persistVolumes(swarm.engine)
  await runToSuccess(swarm, { kind: 'stack.remove', stack })
}

export function findDemoService({ engine: { cluster } }: HazardSwarm, name: string) {
  const service =
    [...cluster.services.values()].find(({ Spec }) => Spec.Name === name) ??
    expect.fail(`There is no ${name}.`)
  const task = [...cluster.tasks.values()].find(
    ({ serviceId, state }) => serviceId === service.ID && state === 'running',
  )
  return { service, task: task ?? expect.fail(`${name} does not run.`) }
}

/** Writes a file in the service's running container, a minute after its start. */
export function writeTaskFile(swarm: HazardSwarm, name: string, path: string): void {
  const { task } = findDemoService(swarm, name)
  const common = {
    mode: 0o755,
    uid: 0,
    gid: 0,
    modifiedMs: swarm.engine.cluster.clock.now() + 60_000,
    target: '',
  }
  filesOf(task, name).put(posix.dirname(path), { ...common, kind: 'folder', content: Buffer.alloc(0) })
  filesOf(task, name).put(path, { ...common, kind: 'file', content: Buffer.from('data') })
}
