// What promoting and demoting send to an engine, and when they are refused or have to wait.
import { beforeAll, expect, test } from 'vitest'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { made, managers, run, three } from '../../../testing/nodes/nodeActionFixture.ts'
import { rawNode } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

/** Three managers, the third of which came back so many milliseconds ago. */
async function returned(ago: number) {
  const back = rawNode('node3', 'manager')
  back.UpdatedAt = new Date(Date.now() - ago).toISOString()
  return { back, on: await made({ nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager'), back] }) }
}

test('promoting changes the role alone, at the version it was read at', async () => {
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

test('a role that another changed meanwhile is read again, and refused where it is no longer what was seen', async () => {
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

test('the same role again sends nothing', async () => {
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
])('the engine’s own refusal (%s) is told as %s', async (message, code, status = 400) => {
  const on = await made({ nodes: managers() })
  on.intercept = ({ path }) =>
    path.endsWith('/update')
      ? { status, body: { message: `rpc error: code = FailedPrecondition desc = ${message}` } }
      : undefined
  await expect(run(on, { kind: 'node.role', node: 'node2', role: 'worker' })).rejects.toMatchObject({ code })
})

test('a promotion that the engine made but gave up on answering is nobody else’s change', async () => {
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

test('the leader is demoted once a manager that has only just come back knows the others', async () => {
  const { on } = await returned(29_000)
  const began = Date.now()
  await run(on, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(Date.now() - began).toBeGreaterThanOrEqual(900)
  expect(on.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('the leader stays where a manager that would stay knows no other, though it is called reachable', async () => {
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

test('the leader stays there also where a shortened id names it', async () => {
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

test('another manager is demoted at once', async () => {
  const { on } = await returned(0)
  const began = Date.now()
  await run(on, { kind: 'node.role', node: 'node2', role: 'worker' })
  expect(Date.now() - began).toBeLessThan(20_000)
})

test('the leader stays where the manager that had come back is lost again', async () => {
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

test('demoting the node of the connection cannot be undone through it', async () => {
  const on = await made({ nodes: managers() })
  const accepted = await run(on, { kind: 'node.role', node: 'node1', role: 'worker' })
  expect(accepted).toMatchObject({ follow: { kind: 'roleSettles', connected: true }, undo: null })
})
