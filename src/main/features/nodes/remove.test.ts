// What taking a node out of the swarm is said to do, and when it is refused.
import { expect, test } from 'vitest'
import { atOnce } from '../../../testing/inPortionsFixture.ts'
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import type { Reach } from './reach.ts'
import { removePreview } from './removePreview.ts'
import { asking, byId, manager, nodeOf, serviceOf, taskOf } from '../../../testing/services/sceneFixture.ts'

const reached: Reach = { kind: 'reached', address: 'root@10.0.0.13' }
const missing: Reach = {
  kind: 'failed',
  error: new AppError('nodeLink.none', 'No way to this node can be guessed from this connection.'),
}
const threeManagers = [manager('node1'), manager('node2'), manager('node3')]
function sceneOf(at: string, all = [manager('node1'), nodeOf('node2'), nodeOf('node3')]) {
  const nodes = byId(all)
  const mount = { Type: 'volume', Source: 'pg', Target: '/d' }
  return {
    node: nodes.get(`id-${at}`) ?? nodeOf(at),
    nodes,
    together: new Set<string>(),
    services: byId([serviceOf('web', asking({ ContainerSpec: { Mounts: [mount] } }))]),
    tasks: [taskOf('web.1', 'node3')],
    connected: 'id-node1',
  }
}
const ask = (scene: ReturnType<typeof sceneOf>, reach: Reach | null, force = false) =>
  atOnce(removePreview({ kind: 'node.remove', node: scene.node.id, force }, scene, reach))
const said = (...args: Parameters<typeof ask>) =>
  ask(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())

test('a worker is emptied, told to leave over its link, and removed; what stays is named', () => {
  expect(ask(sceneOf('node3'), reached)).toMatchObject({
    title: 'Remove node3 from the swarm?',
    confirm: 'Remove node3',
    typedName: 'node3',
    destructive: true,
    commands: [
      'docker node update --availability drain node3',
      'ssh root@10.0.0.13 docker swarm leave',
      'docker node rm node3',
    ],
    places: [{ service: 'web', to: ['node1', 'node2'] }],
    note: 'Cannot be undone.',
  })
  expect(said(sceneOf('node3'), reached)).toEqual([
    '1 task moves. web',
    'web will be down briefly. All its tasks are here, and stop before others start.',
    'node3 leaves the swarm. Its own engine is told, over root@10.0.0.13.',
    'Images, volumes and stopped containers stay on the machine. Among them pg: its task finds an empty one elsewhere.',
    'The swarm forgets the node and its labels. It can join again, as a new node.',
  ])
})

test('one that never got among the managers, though it has their role, is not demoted', () => {
  const half = nodeOf('node3', { role: 'manager', state: 'unknown' })
  const preview = ask(sceneOf('node3', [manager('node1'), manager('node2'), half]), missing, true)
  expect(preview.commands).toEqual(['docker node rm --force node3'])
})

test('a manager is demoted first, its quorum said', () => {
  const preview = ask(sceneOf('node3', threeManagers), reached)
  expect(preview.intro).toBe('node3 is one of 3 managers.')
  expect(preview.consequences[0]?.text).toBe('2 managers stay, and both are needed.')
  expect(preview.commands![0]).toBe('docker node demote node3')
})

test('where the quorum would break it is refused, and by force said', () => {
  const scene = sceneOf('node3', [manager('node1'), manager('node2', { state: 'down' }), manager('node3')])
  expect(() => ask(scene, reached)).toThrow(expect.objectContaining({ code: 'swarm.quorumAtRisk' }))
  expect(said(scene, reached, true)[0]).toMatch(/^The swarm may lose its quorum\./)
})

test('a manager that is down goes without force: nothing more is lost with it', () => {
  const scene = sceneOf('node3', [manager('node1'), manager('node2'), manager('node3', { state: 'down' })])
  expect(ask(scene, null).commands).toEqual(['docker node demote node3', 'docker node rm node3'])
  expect(said(scene, null)).toContain(
    'node3 is down, so nobody tells it. If it comes back, it still believes that it is in the swarm: run docker swarm leave --force there.',
  )
})

test('one that is down only for the managers leaves by force, over its link', () => {
  const scene = sceneOf('node3', [manager('node1'), nodeOf('node2'), nodeOf('node3', { state: 'down' })])
  expect(ask(scene, reached).commands).toEqual([
    'ssh root@10.0.0.13 docker swarm leave --force',
    'docker node rm node3',
  ])
  expect(said(scene, reached)).toContain(
    'node3 is down only for the managers: it still runs, and leaves by force. Its own engine is told, over root@10.0.0.13. The containers that it still has of the swarm stop.',
  )
})

test('one that is down says why it cannot be told', () => {
  const scene = sceneOf('node3', [manager('node1'), nodeOf('node2'), nodeOf('node3', { state: 'down' })])
  const failed = (code: ErrorCode): Reach => ({ kind: 'failed', error: new AppError(code, 'So it is.') })
  const back = 'If it comes back, it still believes that it is in the swarm'
  expect(said(scene, failed('ssh.authFailed')).join()).toContain(`nobody tells it. So it is. ${back}`)
  const locked = new AppError('nodeLink.otherMachine', 'It does not say.', {
    details: { nodeId: '', state: 'locked' },
  })
  expect(said(scene, { kind: 'failed', error: locked }).join()).toContain(`nobody tells it. ${back}`)
})

test('nobody is sent to a machine that is another node by now: it would leave in its place', () => {
  const old = nodeOf('node3', { state: 'down' })
  const other = new AppError('nodeLink.otherMachine', '10.0.0.13 leads to node9, which is another node.')
  const joinedAgain = 'Another entry has its name or address, as after joining again.'
  for (const [others, reach, why] of [
    [[nodeOf('node3', { id: 'new', address: '10.0.0.9' })], missing, joinedAgain],
    [[nodeOf('db', { address: old.address })], missing, joinedAgain],
    [[], { kind: 'failed', error: other }, other.message],
  ] as const) {
    const preview = said(sceneOf('node3', [manager('node1'), old, ...others]), reach)
    expect(preview).toContain(`node3 is down, and only its entry goes. ${why} That one stays as it is.`)
    expect(preview.join()).not.toContain('docker swarm leave')
  }
})

test('where names repeat, commands and advice name the node by its id', () => {
  const scene = sceneOf('node3', [manager('node1'), nodeOf('node3'), nodeOf('node3', { id: 'new' })])
  expect(ask(scene, reached).commands).toEqual([
    'docker node update --availability drain id-node3',
    'ssh root@10.0.0.13 docker swarm leave',
    'docker node rm id-node3',
  ])
  const where = 'docker swarm leave on the machine whose docker info shows NodeID id-node3.'
  expect(said(scene, missing, true).join()).toContain(where)
})

test('a link that goes through a manager and to another port is written as ssh takes it', () => {
  const through: Reach = { kind: 'reached', address: 'ops@10.0.0.13:2222 through root@a, root@b:22' }
  expect(ask(sceneOf('node3'), through).commands![1]).toBe(
    'ssh -J root@a,root@b:22 -p 2222 ops@10.0.0.13 docker swarm leave',
  )
})

test('without a link it is refused with the reason, and by force says what is left undone', () => {
  expect(() => ask(sceneOf('node3'), missing)).toThrow(
    expect.objectContaining({
      code: 'nodeLink.none',
      message: 'node3 cannot be told to leave. No way to this node can be guessed from this connection.',
      details: { forcible: true },
    }),
  )
  const forced = ask(sceneOf('node3'), missing, true)
  expect(forced.commands).toEqual([
    'docker node update --availability drain node3',
    'docker node rm --force node3',
  ])
  expect(forced.consequences.map(({ text }) => text)).toContain(
    'node3 goes on believing that it is in the swarm.',
  )
})

test('the node of the connection is not removed through itself, whatever is asked', () => {
  expect(() => ask(sceneOf('node1', threeManagers), null, true)).toThrow(
    expect.objectContaining({ code: 'input.invalid', field: 'node' }),
  )
})
