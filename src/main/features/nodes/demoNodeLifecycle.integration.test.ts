// The demo swarm must support every node action that the interface offers.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../../demo/engine.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { simulatedHost } from '#core/nodeConnections/simulatedHost.ts'
import { pollProgress } from '#core/actions/pollProgress.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import { listNodeVolumes } from '../storage/volumes/nodeVolumes.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { connected } from '#testing/state/samples.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const never = new AbortController().signal
let demo: DemoEngine
let engine: Engine
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 5, services: 12, speed: 20, randomEvents: false })
  engine = engineAt(demo.socketPath, '1.51', '28.5')
})
afterAll(() => demo.close())

const listServices = () => collectFromServices(engine, normalizeService, never)

async function readState(): Promise<ClusterState> {
  const nodes = new Map((await listNodes(engine, never)).map((each) => [each.id, each]))
  const services = await listServices()
  const tasks = [...(await listTasksOf(engine, services, nodes, never)).values()].flat()
  return {
    ...emptyClusterState(connected),
    nodes,
    services: new Map(services.map((each) => [each.id, each])),
    tasks: new Map(tasks.map((each) => [each.id, each])),
    synced: true,
  }
}
const nodeHost = async (id: string) => simulatedHost('the demo', id, async () => engine)

async function runToEnd(
  input: ActionInput,
  tools: Partial<ActionTools> = {},
): Promise<PollStatus | undefined> {
  const actionTools = toolsWith({ clusterState: readState, nodeHost, ...tools })
  const { follow: next, target } = await runAction(action.parse(input), {
    engine,
    tools: actionTools,
    signal: never,
  })
  if (next.kind === 'nothing') return undefined
  const state = await readState()
  const stepTools: StepTools = { engine: async () => engine, state: () => state }
  const updates =
    next.kind === 'steps'
      ? next.run(stepTools, never)
      : pollProgress(next, target.name, { ...stepTools, nodes: () => state.nodes }, never)
  let last: PollStatus | undefined
  for await (const update of updates) last = update
  return last
}
const volumesOf = async (id: string) =>
  (await listNodeVolumes(await (await nodeHost(id)).engine(never), true, never)).map(({ name }) => name)
const findNode = async (name: string) =>
  (await listNodes(engine, never)).find(({ hostname }) => hostname === name)

test('demotes the leader, elects a new one and promotes a worker', async () => {
  expect(await runToEnd({ kind: 'node.role', node: 'demo-node1', role: 'worker' })).toMatchObject({
    state: 'converged',
  })
  expect((await findNode('demo-node1'))?.manager).toBeNull()
  const leaders = (await listNodes(engine, never)).filter(({ manager }) => manager?.leader === true)
  expect(leaders).toHaveLength(1)
  expect(await runToEnd({ kind: 'node.role', node: 'demo-node4', role: 'manager' })).toMatchObject({
    state: 'converged',
  })
  expect((await findNode('demo-node4'))?.manager?.reachability).toBe('reachable')
  await runToEnd({ kind: 'node.role', node: 'demo-node1', role: 'manager' })
})

test('scales up before a drain and back down afterward', async () => {
  const before = await listServices()
  expect(await runToEnd({ kind: 'node.drain', node: 'demo-node3', scaleUpFirst: true })).toMatchObject({
    state: 'converged',
  })
  const after = await listServices()
  expect(after.map(({ name, mode }) => [name, mode])).toEqual(before.map(({ name, mode }) => [name, mode]))
  expect((await findNode('demo-node3'))?.availability).toBe('drain')
})

test('makes a node leave the swarm and removes it', async () => {
  const state = async () => (await findNode('demo-node5'))?.state
  const id = (await findNode('demo-node5'))?.id ?? ''
  expect(await volumesOf(id)).not.toEqual(await volumesOf((await findNode('demo-node1'))?.id ?? ''))
  expect(await state()).toBe('ready')
  expect(await runToEnd({ kind: 'node.remove', node: 'demo-node5' })).toMatchObject({ state: 'converged' })
  expect(await state()).toBeUndefined()
})

test('rebalances a service', async () => {
  await runToEnd({ kind: 'node.availability', node: 'demo-node3', availability: 'active' })
  expect(await runToEnd({ kind: 'cluster.rebalance', services: ['shop_web'] })).toMatchObject({
    state: 'converged',
    detail: '1 service restarted',
  })
}, 60_000)
