import { beforeAll, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import {
  fakeNodeHost,
  startFakeSwarm,
  threeManagerNodes,
  run,
  stepStates,
  runSteps,
  leaderAndTwoWorkers,
} from '#testing/nodes/nodeActionFixture.ts'
import { rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const removal = { kind: 'node.remove', node: 'node3' } as const
const unreachableHost = fakeHost({ engine: new AppError('ssh.unreachable', 'No response from 10.0.0.13.') })

test('drains the node, makes it leave, waits until it is down and removes it', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const { own, host } = await fakeNodeHost('id-node3', () => {
    const node = swarm.nodes.get('id-node3')
    if (node !== undefined) node.Status.State = 'down'
  })
  const accepted = await run(swarm, removal, { nodeHost: async () => host })
  expect(swarm.changes()).toEqual([])
  expect(accepted.commands?.at(-2)).toBe('ssh root@10.0.0.13 docker swarm leave')
  const last = await runSteps(swarm, accepted)
  expect(last).toMatchObject({ state: 'converged', detail: 'node3 left the swarm and was removed' })
  expect(stepStates(last)).toEqual([
    'done: Drain node3',
    'done: Wait for tasks to leave node3',
    'done: Make node3 leave the swarm',
    'done: Wait until node3 is down',
    'done: Remove node3 from the list',
  ])
  expect(own.changes()).toEqual(['POST /swarm/leave'])
  expect(swarm.requests.at(-1)).toMatchObject({ method: 'DELETE', path: '/nodes/id-node3' })
  expect(swarm.requests.at(-1)?.query.get('force')).toBeNull()
  expect(host.closed).toBe(false)
})

test('removes a node that goes down before it can leave, and reports the manual cleanup', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  let isUp = true
  const { own, host } = await fakeNodeHost('id-node3', () => {})
  const accepted = await run(swarm, removal, { nodeHost: async () => (isUp ? host : unreachableHost) })
  const last = await runSteps(swarm, accepted, ({ steps }) => {
    if (steps[1]?.state !== 'done') return
    isUp = false
    const node = swarm.nodes.get('id-node3')
    if (node !== undefined) node.Status.State = 'down'
  })
  expect(last).toMatchObject({
    state: 'converged',
    detail: 'node3 was removed. When the server is reachable, run docker swarm leave --force on it',
  })
  expect(last.steps[2]).toMatchObject({ state: 'skipped' })
  expect(swarm.nodes.has('id-node3')).toBe(false)
  expect(own.changes()).toEqual([])
})

test('with force, removes a node whose connection drops without waiting for it to go down', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const { own, host } = await fakeNodeHost('id-node3', () => {})
  let isUp = true
  const accepted = await run(
    swarm,
    { ...removal, force: true },
    { nodeHost: async () => (isUp ? host : unreachableHost) },
  )
  const startedAt = Date.now()
  // Only the clock is faked. The requests are real.
  const last = await runSteps(swarm, accepted, ({ steps }) => {
    if (steps[1]?.state === 'done') isUp = false
    if (steps[2]?.detail === 'No response from 10.0.0.13.') vi.setSystemTime(startedAt + 61_000)
  })
  expect(last).toMatchObject({
    state: 'converged',
    detail: 'node3 was removed. When the server is reachable, run docker swarm leave --force on it',
  })
  expect(stepStates(last).slice(2)).toEqual([
    'skipped: Make node3 leave the swarm',
    'skipped: Wait until node3 is down',
    'done: Remove node3 from the list',
  ])
  expect(swarm.requests.at(-1)?.query.get('force')).toBe('1')
  expect(own.changes()).toEqual([])
})

test('a stopped removal leaves the node in the swarm and reports its state', async () => {
  const swarm = await startFakeSwarm({
    nodes: leaderAndTwoWorkers(),
    services: [rawService('web', 1)],
    tasks: [rawTask('web', 1, 'node3')],
  })
  const { own, host } = await fakeNodeHost('id-node3', () => {})
  const accepted = await run(swarm, removal, { nodeHost: async () => host })
  const last = await runSteps(swarm, accepted, ({ steps }, stop) => {
    if (steps[1]?.state === 'running') stop()
  })
  expect(last).toMatchObject({
    state: 'stopped',
    detail: 'Stopped. node3 is set to drain but still in the swarm',
  })
  expect(swarm.nodes.has('id-node3')).toBe(true)
  expect(own.changes()).toEqual([])
})

test('a stopped removal mentions the demotion only if the node is still in the swarm', async () => {
  const swarm = await startFakeSwarm({
    nodes: threeManagerNodes(),
    services: [rawService('web', 1)],
    tasks: [rawTask('web', 1, 'node3')],
  })
  const node3 = swarm.nodes.get('id-node3')
  if (node3 === undefined) throw new Error('no node3')
  swarm.onChange = () => {
    if (node3.Spec.Role === 'worker') delete node3.ManagerStatus
  }
  const { host } = await fakeNodeHost('id-node3', () => (node3.Status.State = 'down'))
  const nodeHost = async () => host
  const stopped = await runSteps(swarm, await run(swarm, removal, { nodeHost }), ({ steps }, stop) => {
    if (steps[2]?.state === 'running') stop()
  })
  expect(stopped.detail).toBe(
    'Stopped. node3 is set to drain but still in the swarm; it was demoted to worker',
  )
  node3.Spec.Role = 'manager'
  node3.ManagerStatus = { Reachability: 'reachable', Addr: '10.0.0.1:2377' }
  swarm.tasks = []
  const left = await runSteps(swarm, await run(swarm, removal, { nodeHost }), ({ steps }, stop) => {
    if (steps[3]?.state === 'done') stop()
  })
  expect(left.detail).toBe('Stopped. node3 has left the swarm but is still in the node list')
})

test('without a connection to the node, changes nothing unless forced', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const nodeHost = () => Promise.reject(new AppError('nodeLink.none', 'No route to this node is known.'))
  await expect(run(swarm, removal, { nodeHost })).rejects.toMatchObject({
    code: 'nodeLink.none',
    details: { forcible: true },
  })
  expect(swarm.changes()).toEqual([])
  const last = await runSteps(swarm, await run(swarm, { ...removal, force: true }, { nodeHost }))
  expect(last.state).toBe('converged')
  expect(swarm.requests.at(-1)?.query.get('force')).toBe('1')
})

test('retries the connection to a node that has just joined', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const { host } = await fakeNodeHost('id-node3', () => {})
  let attempts = 0
  const nodeHost = async () => {
    attempts += 1
    if (attempts === 1) throw new AppError('engine.notFound', 'No node id-node3 has been seen in this swarm.')
    return host
  }
  const accepted = await run(swarm, removal, { nodeHost })
  expect(accepted.commands?.at(-2)).toBe('ssh root@10.0.0.13 docker swarm leave')
})

test('refuses to remove the connected node', async () => {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  await expect(run(swarm, { kind: 'node.remove', node: 'node1', force: true })).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'node',
  })
})
