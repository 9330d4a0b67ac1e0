// What promoting and demoting are said to do.
import { expect, test } from 'vitest'
import { byId, manager, nodeOf, serviceOf, taskOf } from '../../../testing/services/sceneFixture.ts'
import type { RoleScene } from './roleEffects.ts'
import { rolePreview, type RoleAction } from './rolePreview.ts'

function sceneOf(count: number, at: string, more: Partial<RoleScene & { connected: string | null }> = {}) {
  const nodes =
    more.nodes ??
    byId([...Array.from({ length: count }, (_, index) => manager(`node${index + 1}`)), nodeOf('worker1')])
  const node = nodes.get(`id-${at}`)
  if (node === undefined) throw new Error(`no ${at}`)
  return { node, nodes, services: byId([]), tasks: [], connected: 'id-node1', ...more }
}
const ask = (role: RoleAction['role'], scene: ReturnType<typeof sceneOf>, more: Partial<RoleAction> = {}) =>
  rolePreview({ kind: 'node.role', node: scene.node.id, role, force: false, ...more }, scene)
const said = (...args: Parameters<typeof ask>) =>
  ask(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())

test('demoting one of three: two stay, both are needed, and the name is to be typed', () => {
  expect(ask('worker', sceneOf(3, 'node3'))).toEqual({
    subject: 'node3',
    title: 'Demote node3 to worker?',
    intro: 'node3 is one of 3 managers.',
    consequences: [
      {
        tone: 'warn',
        text: '2 managers stay, and both are needed.',
        detail: 'No further loss is survivable; today 1 is.',
      },
    ],
    commands: ['docker node demote node3'],
    confirm: 'Demote node3',
    destructive: true,
    typedName: 'node3',
    note: 'Can be undone with Promote.',
  })
})

test.each([
  [2, '1 manager stays, and decides alone. No further loss is survivable; today none is.'],
  [4, '3 managers stay, and 2 are needed. 1 may be lost; today 1 is.'],
  [
    5,
    '4 managers stay, and 3 are needed. 1 may be lost; today 2 are. 4 managers survive no more losses than 3: an odd number is better.',
  ],
])('demoting one of %i', (count, sentence) => {
  expect(said('worker', sceneOf(count, 'node2'))).toEqual([sentence])
})

test('a manager that does not answer is counted as lost', () => {
  const nodes = byId(
    [1, 2, 3, 4, 5].map((each) => manager(`node${each}`, each === 5 ? { state: 'down' } : {})),
  )
  expect(said('worker', sceneOf(5, 'node2', { nodes }))).toEqual([
    '4 managers stay, and 3 are needed. No further loss is survivable; today 1 is. 4 managers survive no more losses than 3: an odd number is better.',
    'node5 does not answer. It counts as lost already.',
  ])
})

test('a demotion that breaks the quorum is refused, and says what forcing it would mean', () => {
  const nodes = byId([manager('node1'), manager('node2'), manager('node3', { state: 'down' })])
  const scene = sceneOf(3, 'node2', { nodes })
  expect(() => ask('worker', scene)).toThrow(
    expect.objectContaining({
      code: 'swarm.quorumAtRisk',
      hint: expect.stringMatching(/^Bring node3 back first/),
      details: { forcible: true, managers: 2, answering: 1, needed: 2 },
    }),
  )
  expect(said('worker', scene, { force: true })[0]).toBe(
    'The swarm may lose its quorum. Of the 2 managers that stay 1 answers, and 2 are needed: nothing could be changed until node3 is back. What runs goes on running.',
  )
  expect(ask('worker', scene, { force: true })).toMatchObject({ typedName: 'node2', destructive: true })
})

test('the last manager is not demoted even by force', () => {
  expect(() => ask('worker', sceneOf(1, 'node1'), { force: true })).toThrow(
    expect.objectContaining({ code: 'swarm.lastManager', hint: 'Promote another node first.' }),
  )
})

test('the leader hands over, and the node of the connection takes the view with it', () => {
  expect(said('worker', sceneOf(3, 'node1')).slice(1)).toEqual([
    'node1 leads. Another manager takes the lead; for some seconds nothing can be changed, and nodes show as unknown. Where one has only just come, this waits until it knows the others, up to 45 s.',
    'This connection leads to node1. A worker cannot show the swarm: after this, Swarmdeck must reach node2 or node3.',
  ])
  expect(ask('worker', sceneOf(3, 'node1')).note).toBe('Can be undone with Promote, through another manager.')
})

test.each([
  [1, /^2 managers then, and 2 are needed\. So none may be lost; today none may be\./],
  [2, /^3 managers then, and 2 are needed\. So 1 may be lost; today none may be\.$/],
  [3, /an odd number is better\.$/],
])('promoting beside %i', (count, sentence) => {
  expect(said('manager', sceneOf(count, 'worker1'))[0]).toMatch(sentence)
  expect(ask('manager', sceneOf(count, 'worker1'))).toMatchObject({
    title: 'Promote worker1 to manager?',
    commands: ['docker node promote worker1'],
    typedName: null,
    note: 'Can be undone with Demote.',
  })
})

test('a node that is down becomes a manager when it is back, and the eighth manager slows the others', () => {
  const down = byId([manager('node1'), nodeOf('worker1', { state: 'down' })])
  expect(said('manager', sceneOf(1, 'worker1', { nodes: down }))[1]).toMatch(/^worker1 is down\./)
  expect(said('manager', sceneOf(7, 'worker1'))[2]).toMatch(/^More than 7 managers/)
})

test('services that ask for a role leave, come and stay', () => {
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
  expect(said('worker', sceneOf(3, 'node3', { services, tasks })).slice(1)).toEqual([
    'edge loses 1 of 3 tasks. It runs on managers only; 80/tcp stays open on node1 and node2.',
    '1 task of ui moves. It runs on managers only: node1 and node2.',
    'bulk may run there. What runs elsewhere stays.',
    '1 task stays on node3. log allows workers.',
  ])
  expect(said('manager', sceneOf(3, 'worker1', { services, tasks }))).toEqual(
    expect.arrayContaining(['edge starts a task there. It runs on every manager.']),
  )
})

test('where another entry has the same name, the command has the id', () => {
  const nodes = byId([manager('node1'), nodeOf('worker1'), nodeOf('worker1', { id: 'old', state: 'down' })])
  expect(ask('manager', sceneOf(1, 'worker1', { nodes })).commands).toEqual([
    'docker node promote id-worker1',
  ])
})

test('the same role changes nothing, another than the user saw is refused', () => {
  expect(said('worker', sceneOf(3, 'worker1'))).toEqual(['Nothing changes. worker1 is a worker already.'])
  expect(() => ask('worker', sceneOf(3, 'node3'), { from: 'worker' })).toThrow(
    expect.objectContaining({ code: 'engine.conflict', details: { was: 'worker', now: 'manager' } }),
  )
})
