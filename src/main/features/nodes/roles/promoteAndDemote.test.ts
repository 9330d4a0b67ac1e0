import { expect, test } from 'vitest'
import { byId, manager, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import type { RoleContext } from './roleEffects.ts'
import { rolePreview, type RoleAction } from './rolePreview.ts'

function createContext(
  count: number,
  hostname: string,
  overrides: Partial<RoleContext & { connected: string | null }> = {},
) {
  const nodes =
    overrides.nodes ??
    byId([...Array.from({ length: count }, (_, index) => manager(`node${index + 1}`)), nodeOf('worker1')])
  const node = nodes.get(`id-${hostname}`)
  if (node === undefined) throw new Error(`no ${hostname}`)
  return { node, nodes, services: byId([]), tasks: [], connected: 'id-node1', ...overrides }
}
const getPreview = (
  role: RoleAction['role'],
  context: ReturnType<typeof createContext>,
  overrides: Partial<RoleAction> = {},
) => rolePreview({ kind: 'node.role', node: context.node.id, role, force: false, ...overrides }, context)
const previewLines = (...args: Parameters<typeof getPreview>) =>
  getPreview(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())
const restartWarning = expect.stringMatching(/^Keep node\d running until the demotion has finished/)

test('demoting one of three managers warns about the quorum and requires typing the name', () => {
  expect(getPreview('worker', createContext(3, 'node3'))).toEqual({
    subject: 'node3',
    title: 'Demote node3 to worker?',
    intro: 'node3 will become a worker, which leaves 2 managers.',
    consequences: [
      {
        tone: 'warn',
        text: '2 managers will remain, and both are needed for a quorum.',
        detail: 'The swarm will not tolerate any manager failures (it currently tolerates 1).',
      },
      { tone: 'warn', text: restartWarning, detail: expect.stringContaining('break the quorum') },
    ],
    commands: ['docker node demote node3'],
    confirm: 'Demote node3',
    destructive: true,
    typedName: 'node3',
    note: 'To undo, promote the node.',
  })
})

test.each([
  [
    2,
    'Only 1 manager will remain. The swarm will not tolerate any manager failures (it currently tolerates none).',
  ],
  [
    4,
    '3 managers will remain, and 2 are needed for a quorum. The swarm will tolerate 1 manager failure (currently 1).',
  ],
  [
    5,
    '4 managers will remain, and 3 are needed for a quorum. The swarm will tolerate 1 manager failure (currently 2). 4 managers tolerate the same number of failures as 3, so an odd number is better.',
  ],
])('describes the quorum after demoting one of %i managers', (count, sentence) => {
  expect(previewLines('worker', createContext(count, 'node2'))).toEqual([sentence, restartWarning])
})

test('does not warn about restarting a manager that is already down', () => {
  const nodes = byId([manager('node1'), manager('node2'), manager('node3', { state: 'down' })])
  expect(previewLines('worker', createContext(3, 'node3', { nodes }))).not.toContainEqual(restartWarning)
})

test('counts an unresponsive manager as failed', () => {
  const nodes = byId(
    [1, 2, 3, 4, 5].map((each) => manager(`node${each}`, each === 5 ? { state: 'down' } : {})),
  )
  expect(previewLines('worker', createContext(5, 'node2', { nodes }))).toEqual([
    '4 managers will remain, and 3 are needed for a quorum. The swarm will not tolerate any manager failures (it currently tolerates 1). 4 managers tolerate the same number of failures as 3, so an odd number is better.',
    'node5 is not responding. This manager is already counted as failed in the numbers above.',
    restartWarning,
  ])
})

test('refuses a demotion that breaks the quorum, and warns if forced', () => {
  const nodes = byId([manager('node1'), manager('node2'), manager('node3', { state: 'down' })])
  const context = createContext(3, 'node2', { nodes })
  expect(() => getPreview('worker', context)).toThrow(
    expect.objectContaining({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringMatching(/^Bring node3 back online first/),
      details: { forcible: true, managers: 2, answering: 1, needed: 2 },
    }),
  )
  expect(previewLines('worker', context, { force: true })[0]).toBe(
    'The swarm may lose its quorum. Only 1 of the remaining 2 managers is available, but 2 are needed. The swarm would accept no changes until node3 is back. Running tasks are not affected.',
  )
  expect(getPreview('worker', context, { force: true })).toMatchObject({
    typedName: 'node2',
    destructive: true,
  })
})

test('the last manager is not demoted even by force', () => {
  expect(() => getPreview('worker', createContext(1, 'node1'), { force: true })).toThrow(
    expect.objectContaining({ code: 'swarm.lastManager', hint: 'Promote another node first.' }),
  )
})

test('warns when demoting the leader or the connected node', () => {
  expect(previewLines('worker', createContext(3, 'node1')).slice(1)).toEqual([
    'node1 is the leader. Another manager will take over. For a few seconds, the swarm will not accept changes and nodes will appear as unknown. If a manager has just joined or restarted, Swarmdeck will first wait up to 45 s for that manager to catch up.',
    'Swarmdeck is connected through node1. A worker cannot manage the swarm, so Swarmdeck will have to connect to node2 or node3.',
    restartWarning,
  ])
  expect(getPreview('worker', createContext(3, 'node1')).note).toBe(
    'To undo, connect to another manager and promote this node.',
  )
})

test.each([
  [
    1,
    /^There will be 2 managers, and 2 are needed for a quorum\. The swarm will tolerate no manager failures \(currently none\)\./,
  ],
  [
    2,
    /^There will be 3 managers, and 2 are needed for a quorum\. The swarm will tolerate 1 manager failure \(currently none\)\.$/,
  ],
  [3, /an odd number is better\.$/],
])('describes the quorum after a promotion with %i existing managers', (count, sentence) => {
  expect(previewLines('manager', createContext(count, 'worker1'))[0]).toMatch(sentence)
  expect(getPreview('manager', createContext(count, 'worker1'))).toMatchObject({
    title: 'Promote worker1 to manager?',
    commands: ['docker node promote worker1'],
    note: 'To undo, demote the node.',
  })
})

test('warns when promoting a down node or adding an eighth manager', () => {
  const down = byId([manager('node1'), nodeOf('worker1', { state: 'down' })])
  expect(previewLines('manager', createContext(1, 'worker1', { nodes: down }))[1]).toMatch(
    /^worker1 is down\./,
  )
  expect(previewLines('manager', createContext(7, 'worker1')).at(-1)).toMatch(/^More than 7 managers/)
})

test('lists the effects on services with role constraints', () => {
  const forManagers = ['node.role==manager']
  const services = byId([
    serviceOf('edge', {
      mode: { kind: 'global' },
      constraints: forManagers,
      ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }],
    }),
    serviceOf('ui', { constraints: forManagers }),
    serviceOf('log'),
    serviceOf('bulk', { constraints: ['node.role==worker'] }),
  ])
  const tasks = [
    taskOf('edge.node1', 'node1', { slot: null }),
    taskOf('edge.node2', 'node2', { slot: null }),
    taskOf('edge.node3', 'node3', { slot: null }),
    taskOf('ui.1', 'node3'),
    taskOf('log.1', 'node3'),
  ]
  expect(previewLines('worker', createContext(3, 'node3', { services, tasks })).slice(1)).toEqual([
    'edge will lose 1 of 3 tasks. The service runs on managers only; 80/tcp will stay open on node1 and node2.',
    '1 task of ui will move. The service runs on managers only: node1 and node2.',
    'bulk will be able to run on this node. Existing tasks will not move.',
    '1 task will stay on node3. log can run on workers.',
    restartWarning,
  ])
  expect(previewLines('manager', createContext(3, 'worker1', { services, tasks }))).toEqual(
    expect.arrayContaining(['edge will start a task on this node. The service runs on every manager.']),
  )
})

test('uses the node id in the command if the hostname is ambiguous', () => {
  const nodes = byId([manager('node1'), nodeOf('worker1'), nodeOf('worker1', { id: 'old', state: 'down' })])
  expect(getPreview('manager', createContext(1, 'worker1', { nodes })).commands).toEqual([
    'docker node promote id-worker1',
  ])
})

test('changes nothing for the same role, and refuses if the role changed since the user saw it', () => {
  expect(previewLines('worker', createContext(3, 'worker1'))).toEqual([
    'Nothing will change. worker1 is already a worker.',
  ])
  expect(() => getPreview('worker', createContext(3, 'node3'), { from: 'worker' })).toThrow(
    expect.objectContaining({ code: 'engine.conflict', details: { was: 'worker', now: 'manager' } }),
  )
})
