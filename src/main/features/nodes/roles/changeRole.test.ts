import { beforeAll, expect, test } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import {
  startFakeSwarm,
  threeManagerNodes,
  run,
  leaderAndTwoWorkers,
} from '#testing/nodes/nodeActionFixture.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

/** Creates three managers. The third came back online `agoMs` ago. */
async function swarmWithRestartedManager(agoMs: number) {
  const restarted = rawNode('node3', 'manager')
  restarted.UpdatedAt = new Date(Date.now() - agoMs).toISOString()
  return {
    back: restarted,
    on: await startFakeSwarm({ nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager'), restarted] }),
  }
}

test('promoting changes only the role, using the version that was read', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const accepted = await run(swarm, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
  expect(swarm.nodes.get('id-node2')?.Spec).toEqual({
    Role: 'manager',
    Availability: 'active',
    Labels: { kept: 'yes' },
    Name: 'unread',
  })
  expect(accepted).toMatchObject({
    target: { kind: 'node', id: 'id-node2', name: 'node2' },
    follow: { kind: 'roleSettles', nodeId: 'id-node2', role: 'manager', connected: false },
    undo: { kind: 'node.role', node: 'id-node2', role: 'worker', from: 'manager', force: false },
    action: { node: 'node2', from: 'worker' },
  })
})

test('retries after a concurrent update, and refuses if the role is no longer the expected one', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  let once = true
  swarm.intercept = ({ path }) => {
    const node = swarm.nodes.get('id-node2')
    if (!path.endsWith('/update') || !once || node === undefined) return
    once = false
    node.Version.Index += 1
    node.Spec.Labels = { other: 'change' }
  }
  await run(swarm, { kind: 'node.role', node: 'node2', role: 'manager' })
  expect(swarm.nodes.get('id-node2')?.Spec).toMatchObject({ Role: 'manager', Labels: { other: 'change' } })
  await expect(
    run(swarm, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' }),
  ).rejects.toMatchObject({ code: 'engine.conflict' })
})

test('sends nothing if the role is unchanged', async () => {
  const swarm = await startFakeSwarm({ nodes: leaderAndTwoWorkers() })
  const accepted = await run(swarm, { kind: 'node.role', node: 'node2', role: 'worker' })
  expect(accepted).toMatchObject({ follow: { kind: 'nothing' }, undo: null })
  expect(swarm.changes()).toEqual([])
})

test('a demotion that breaks the quorum sends nothing unless forced', async () => {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  const dead = swarm.nodes.get('id-node3')
  if (dead !== undefined) dead.Status.State = 'down'
  const demotion = { kind: 'node.role', node: 'node2', role: 'worker' } as const
  await expect(run(swarm, demotion)).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(swarm.changes()).toEqual([])
  await run(swarm, { ...demotion, force: true })
  expect(swarm.changes()).toEqual(['POST /nodes/id-node2/update'])
})

test.each([
  ["can't remove member from the raft: this would result in a loss of quorum", 'swarm.quorumAtRisk'],
  ['attempting to demote the last manager of the swarm', 'swarm.lastManager'],
  ["can't find manager in raft memberlist", 'engine.conflict', 404],
])('maps Docker’s refusal (%s) to %s', async (message, code, status = 400) => {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  swarm.intercept = ({ path }) =>
    path.endsWith('/update')
      ? { status, body: { message: `rpc error: code = FailedPrecondition desc = ${message}` } }
      : undefined
  await expect(run(swarm, { kind: 'node.role', node: 'node2', role: 'worker' })).rejects.toMatchObject({
    code,
  })
})

test('does not report a conflict if Docker applied the promotion but timed out', async () => {
  const swarm = await startFakeSwarm({ nodes: [rawNode('node1', 'leader'), rawNode('node2')] })
  swarm.intercept = ({ method, path }) => {
    if (method !== 'POST' || !path.endsWith('/update')) return undefined
    const node = swarm.nodes.get('id-node2')
    if (node !== undefined) node.Spec = { ...node.Spec, Role: 'manager' }
    return {
      status: 500,
      body: { message: 'rpc error: code = DeadlineExceeded desc = context deadline exceeded' },
    }
  }
  const accepted = await run(swarm, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
  expect(accepted.follow).toMatchObject({ kind: 'roleSettles', role: 'manager' })
  expect(swarm.changes()).toEqual(['POST /nodes/id-node2/update'])
})

test('waits for a restarted manager to catch up before demoting the leader', async () => {
  const startedAt = Date.now()
  const { on: swarm } = await swarmWithRestartedManager(20_000)
  await run(swarm, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(Date.now() - startedAt).toBeGreaterThanOrEqual(10_000)
  expect(swarm.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('refuses to demote the leader if a reachable manager knows none of its peers', async () => {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  const isolated = await startFakeSwarm({ nodes: [] })
  isolated.intercept = () => ({
    status: 500,
    body: { message: 'rpc error: code = Unknown desc = The swarm does not have a leader.' },
  })
  const nodeHost: ActionTools['nodeHost'] = async (id) =>
    fakeHost({ engine: async () => (id === 'id-node3' ? isolated.engine : swarm.engine) })
  const demotion = { kind: 'node.role', node: 'node1', role: 'worker' } as const
  await expect(run(swarm, demotion, { nodeHost })).rejects.toMatchObject({
    code: 'swarm.quorumAtRisk',
    hint: 'First demote node3, then promote that node again.',
  })
  expect(swarm.changes()).toEqual([])
  await run(swarm, { ...demotion, force: true }, { nodeHost })
  expect(swarm.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('also checks the remaining managers if the leader is given by short id', async () => {
  const leader = { ...rawNode('node1', 'leader'), ID: 'x7yb8n3kq0c4w5m1' }
  const swarm = await startFakeSwarm({ nodes: [leader, rawNode('node2', 'manager')] })
  const isolated = await startFakeSwarm({ nodes: [] })
  isolated.intercept = () => ({ status: 500, body: { message: 'The swarm does not have a leader.' } })
  swarm.intercept = ({ path }) => (path === '/nodes/x7yb8n3kq0c4' ? { body: leader } : undefined)
  const nodeHost: ActionTools['nodeHost'] = async () => fakeHost({ engine: isolated.engine })
  const demotion = { kind: 'node.role', node: 'x7yb8n3kq0c4', role: 'worker' } as const
  await expect(run(swarm, demotion, { nodeHost })).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(swarm.changes()).toEqual([])
})

test('demotes a non-leader without waiting', async () => {
  const { on: swarm } = await swarmWithRestartedManager(0)
  const startedAt = Date.now()
  await run(swarm, { kind: 'node.role', node: 'node2', role: 'worker' })
  expect(Date.now() - startedAt).toBeLessThan(20_000)
})

test('refuses to demote the leader if the restarted manager goes down again', async () => {
  const { on: swarm, back: restarted } = await swarmWithRestartedManager(0)
  let listCalls = 0
  swarm.intercept = ({ path }) => {
    if (path === '/nodes' && ++listCalls === 5) {
      restarted.Status.State = 'down'
      restarted.UpdatedAt = '2026-01-01T00:00:00Z'
    }
  }
  await expect(run(swarm, { kind: 'node.role', node: 'node1', role: 'worker' })).rejects.toMatchObject({
    code: 'swarm.quorumAtRisk',
  })
  expect(swarm.changes()).toEqual([])
})

test('offers no undo after demoting the connected node', async () => {
  const swarm = await startFakeSwarm({ nodes: threeManagerNodes() })
  const accepted = await run(swarm, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(accepted).toMatchObject({ follow: { kind: 'roleSettles', connected: true }, undo: null })
})
