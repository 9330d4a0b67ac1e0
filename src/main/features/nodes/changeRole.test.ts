import { beforeAll, expect, test } from 'vitest'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { made, managers, run, three } from '../../../testing/nodes/nodeActionFixture.ts'
import { rawNode } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

/** Creates three managers. The third came back online `agoMs` ago. */
async function returned(ago: number) {
  const back = rawNode('node3', 'manager')
  back.UpdatedAt = new Date(Date.now() - ago).toISOString()
  return { back, on: await made({ nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager'), back] }) }
}

test('promoting changes only the role, using the version that was read', async () => {
  const on = await made({ nodes: three() })
  const accepted = await run(on, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
  expect(on.nodes.get('id-node2')?.Spec).toEqual({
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
  const on = await made({ nodes: three() })
  let once = true
  on.intercept = ({ path }) => {
    const node = on.nodes.get('id-node2')
    if (!path.endsWith('/update') || !once || node === undefined) return
    once = false
    node.Version.Index += 1
    node.Spec.Labels = { other: 'change' }
  }
  await run(on, { kind: 'node.role', node: 'node2', role: 'manager' })
  expect(on.nodes.get('id-node2')?.Spec).toMatchObject({ Role: 'manager', Labels: { other: 'change' } })
  await expect(
    run(on, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' }),
  ).rejects.toMatchObject({ code: 'engine.conflict' })
})

test('sends nothing if the role is unchanged', async () => {
  const on = await made({ nodes: three() })
  const accepted = await run(on, { kind: 'node.role', node: 'node2', role: 'worker' })
  expect(accepted).toMatchObject({ follow: { kind: 'nothing' }, undo: null })
  expect(on.changes()).toEqual([])
})

test('a demotion that breaks the quorum sends nothing unless forced', async () => {
  const on = await made({ nodes: managers() })
  const dead = on.nodes.get('id-node3')
  if (dead !== undefined) dead.Status.State = 'down'
  const demotion = { kind: 'node.role', node: 'node2', role: 'worker' } as const
  await expect(run(on, demotion)).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(on.changes()).toEqual([])
  await run(on, { ...demotion, force: true })
  expect(on.changes()).toEqual(['POST /nodes/id-node2/update'])
})

test.each([
  ["can't remove member from the raft: this would result in a loss of quorum", 'swarm.quorumAtRisk'],
  ['attempting to demote the last manager of the swarm', 'swarm.lastManager'],
  ["can't find manager in raft memberlist", 'engine.conflict', 404],
])('maps Docker’s refusal (%s) to %s', async (message, code, status = 400) => {
  const on = await made({ nodes: managers() })
  on.intercept = ({ path }) =>
    path.endsWith('/update')
      ? { status, body: { message: `rpc error: code = FailedPrecondition desc = ${message}` } }
      : undefined
  await expect(run(on, { kind: 'node.role', node: 'node2', role: 'worker' })).rejects.toMatchObject({ code })
})

test('does not report a conflict if Docker applied the promotion but timed out', async () => {
  const on = await made({ nodes: [rawNode('node1', 'leader'), rawNode('node2')] })
  on.intercept = ({ method, path }) => {
    if (method !== 'POST' || !path.endsWith('/update')) return undefined
    const node = on.nodes.get('id-node2')
    if (node !== undefined) node.Spec = { ...node.Spec, Role: 'manager' }
    return {
      status: 500,
      body: { message: 'rpc error: code = DeadlineExceeded desc = context deadline exceeded' },
    }
  }
  const accepted = await run(on, { kind: 'node.role', node: 'node2', role: 'manager', from: 'worker' })
  expect(accepted.follow).toMatchObject({ kind: 'roleSettles', role: 'manager' })
  expect(on.changes()).toEqual(['POST /nodes/id-node2/update'])
})

test('waits for a restarted manager to catch up before demoting the leader', async () => {
  const { on } = await returned(29_000)
  const began = Date.now()
  await run(on, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(Date.now() - began).toBeGreaterThanOrEqual(900)
  expect(on.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('refuses to demote the leader if a reachable manager knows none of its peers', async () => {
  const on = await made({ nodes: managers() })
  const strange = await made({ nodes: [] })
  strange.intercept = () => ({
    status: 500,
    body: { message: 'rpc error: code = Unknown desc = The swarm does not have a leader.' },
  })
  const nodeHost: ActionTools['nodeHost'] = async (id) =>
    fakeHost({ engine: async () => (id === 'id-node3' ? strange.engine : on.engine) })
  const demotion = { kind: 'node.role', node: 'node1', role: 'worker' } as const
  await expect(run(on, demotion, { nodeHost })).rejects.toMatchObject({
    code: 'swarm.quorumAtRisk',
    hint: 'Demote node3 and promote it again first.',
  })
  expect(on.changes()).toEqual([])
  await run(on, { ...demotion, force: true }, { nodeHost })
  expect(on.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('also checks the remaining managers if the leader is given by short id', async () => {
  const leader = { ...rawNode('node1', 'leader'), ID: 'x7yb8n3kq0c4w5m1' }
  const on = await made({ nodes: [leader, rawNode('node2', 'manager')] })
  const strange = await made({ nodes: [] })
  strange.intercept = () => ({ status: 500, body: { message: 'The swarm does not have a leader.' } })
  on.intercept = ({ path }) => (path === '/nodes/x7yb8n3kq0c4' ? { body: leader } : undefined)
  const nodeHost: ActionTools['nodeHost'] = async () => fakeHost({ engine: strange.engine })
  const demotion = { kind: 'node.role', node: 'x7yb8n3kq0c4', role: 'worker' } as const
  await expect(run(on, demotion, { nodeHost })).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(on.changes()).toEqual([])
})

test('demotes a non-leader without waiting', async () => {
  const { on } = await returned(0)
  const began = Date.now()
  await run(on, { kind: 'node.role', node: 'node2', role: 'worker' })
  expect(Date.now() - began).toBeLessThan(20_000)
})

test('refuses to demote the leader if the restarted manager goes down again', async () => {
  const { on, back } = await returned(0)
  let lists = 0
  on.intercept = ({ path }) => {
    if (path === '/nodes' && ++lists === 5) {
      back.Status.State = 'down'
      back.UpdatedAt = '2026-01-01T00:00:00Z'
    }
  }
  await expect(run(on, { kind: 'node.role', node: 'node1', role: 'worker' })).rejects.toMatchObject({
    code: 'swarm.quorumAtRisk',
  })
  expect(on.changes()).toEqual([])
})

test('offers no undo after demoting the connected node', async () => {
  const on = await made({ nodes: managers() })
  const accepted = await run(on, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(accepted).toMatchObject({ follow: { kind: 'roleSettles', connected: true }, undo: null })
})
