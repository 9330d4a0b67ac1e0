// Tests that when several nodes are drained together, Swarmdeck does not plan to move tasks between them.
import { afterEach, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { previewAction, runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode, rawService, rawTask } from '#testing/engine/swarmObjects.ts'

const never = new AbortController().signal
let swarm: FakeSwarm | undefined
afterEach(() => swarm?.close())

async function startSwarm(...args: Parameters<typeof fakeSwarm>): Promise<FakeSwarm> {
  swarm = await fakeSwarm(...args)
  return swarm
}
const tools = (fake: FakeSwarm) =>
  toolsWith({
    clusterState: async () => fake.tools.state(),
    nodeHost: () => Promise.reject(new AppError('nodeLink.none', 'No route to this node is known.')),
  })
async function previewLines(fake: FakeSwarm, input: ActionInput): Promise<string[]> {
  const preview = await previewAction(action.parse(input), {
    engine: fake.engine,
    tools: tools(fake),
    signal: never,
  })
  return preview.consequences.map(({ text }) => text)
}
const threeNodes = () => [rawNode('node1', 'leader'), rawNode('node2'), rawNode('node3')]
const spread = () => [rawTask('web', 1, 'node2'), rawTask('web', 2, 'node3')]
const drain = (node: string, ...together: string[]): ActionInput => ({ kind: 'node.drain', node, together })

test('draining all nodes gives the same warning for each of them', async () => {
  const fake = await startSwarm({ nodes: threeNodes(), services: [rawService('web', 2)], tasks: spread() })
  const last = 'node1, node2 and node3 are the last active nodes.'
  expect(await previewLines(fake, drain('node2', 'id-node1', 'id-node3'))).toEqual(
    expect.arrayContaining(['web: no other node can run its task.', last]),
  )
  expect(await previewLines(fake, drain('node3', 'id-node1', 'id-node2'))).toContain(last)
  expect(await previewLines(fake, drain('node1', 'id-node2', 'id-node3'))).toContain(last)
})

test('removing several nodes names the only one that stays active', async () => {
  const fake = await startSwarm({
    nodes: [...threeNodes(), rawNode('node4')],
    services: [rawService('web', 2)],
    tasks: spread(),
  })
  const removal: ActionInput = {
    kind: 'node.remove',
    node: 'node2',
    together: ['node3', 'node4'],
    force: true,
  }
  expect(await previewLines(fake, removal)).toContain(
    'Without node2, node3 and node4, only node1 will stay active.',
  )
})

test('nodes drained together share the remaining capacity', async () => {
  const web = rawService('web', 2)
  web.Spec.TaskTemplate['Placement'] = { MaxReplicas: 1 }
  const fake = await startSwarm({ nodes: threeNodes(), services: [web], tasks: spread() })
  expect(await previewLines(fake, drain('node2', 'node3'))).toContain('1 task will move.')
  expect(await previewLines(fake, drain('node3', 'node2'))).toContain('web: no other node can run its task.')
})

test('if a service runs only on the drained nodes, its downtime is reported for the first node only', async () => {
  const fake = await startSwarm({ nodes: threeNodes(), services: [rawService('web', 2)], tasks: spread() })
  expect(await previewLines(fake, drain('node2', 'node3'))).toContain('web will be down briefly.')
  expect(await previewLines(fake, drain('node3', 'node2'))).not.toContain('web will be down briefly.')
})

test('a node is not drained until the others stop accepting tasks', async () => {
  const fake = await startSwarm({
    nodes: threeNodes(),
    services: [rawService('web', 2)],
    tasks: [rawTask('web', 1, 'node3')],
  })
  const accepted = await runAction(action.parse(drain('node3', 'node2')), {
    engine: fake.engine,
    tools: tools(fake),
    signal: never,
  })
  const availability = (node: string) => fake.nodes.get(`id-${node}`)?.Spec.Availability
  expect(availability('node3')).toBe('pause')
  if (accepted.follow.kind !== 'steps') throw new Error('not in steps')
  let last: StepStatus | undefined
  for await (const update of accepted.follow.run(fake.tools, never)) {
    last = update
    if (update.detail !== 'node2 still accepts new tasks') continue
    expect(availability('node3')).toBe('pause')
    const other = fake.nodes.get('id-node2')
    if (other !== undefined) other.Spec.Availability = 'pause'
    fake.tasks = []
  }
  expect(availability('node3')).toBe('drain')
  expect(last).toMatchObject({ state: 'converged' })
  expect(last?.steps.map(({ title }) => title)).toEqual([
    'Pause node3',
    'Wait until the other node stops accepting tasks',
    'Drain node3',
    'Wait for tasks to leave node3',
  ])
})
