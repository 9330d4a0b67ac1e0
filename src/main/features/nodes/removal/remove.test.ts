import { expect, test } from 'vitest'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { NodeReachability } from '../reachability.ts'
import { nodeRemovalPreview } from './nodeRemovalPreview.ts'
import { requirementsOf, byId, manager, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'

const reached: NodeReachability = { kind: 'reached', address: 'root@10.0.0.13' }
const missing: NodeReachability = {
  kind: 'failed',
  error: new AppError('nodeLink.none', 'No route to this node is known.'),
}
const threeManagers = [manager('node1'), manager('node2'), manager('node3')]
function createContext(hostname: string, all = [manager('node1'), nodeOf('node2'), nodeOf('node3')]) {
  const nodes = byId(all)
  const mount = { Type: 'volume', Source: 'pg', Target: '/d' }
  return {
    node: nodes.get(`id-${hostname}`) ?? nodeOf(hostname),
    nodes,
    together: new Set<string>(),
    services: byId([serviceOf('web', requirementsOf({ ContainerSpec: { Mounts: [mount] } }))]),
    tasks: [taskOf('web.1', 'node3')],
    connected: 'id-node1',
  }
}
const getPreview = (
  context: ReturnType<typeof createContext>,
  reachability: NodeReachability | null,
  force = false,
) =>
  runToCompletion(
    nodeRemovalPreview({ kind: 'node.remove', node: context.node.id, force }, context, reachability),
  )
const previewLines = (...args: Parameters<typeof getPreview>) =>
  getPreview(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())

test('a worker is drained, leaves and is removed, and the preview lists the data that stays', () => {
  expect(getPreview(createContext('node3'), reached)).toMatchObject({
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
  expect(previewLines(createContext('node3'), reached)).toEqual([
    '1 task will move. web',
    'web will be down briefly. All its tasks are on this node.',
    'node3 will leave the swarm. Swarmdeck will send the leave command to root@10.0.0.13.',
    'Images, volumes and stopped containers will stay on the server. This includes pg. Tasks that use this volume will start on another node without the data.',
    'The node and its labels will be deleted from the swarm. The server can rejoin as a new node.',
  ])
})

test('does not demote a node that has the manager role but never joined the managers', () => {
  const halfPromoted = nodeOf('node3', { role: 'manager', state: 'unknown' })
  const preview = getPreview(
    createContext('node3', [manager('node1'), manager('node2'), halfPromoted]),
    missing,
    true,
  )
  expect(preview.commands).toEqual(['docker node rm --force node3'])
})

test('demotes a manager first and describes the quorum', () => {
  const preview = getPreview(createContext('node3', threeManagers), reached)
  expect(preview.intro).toBe('node3 will be demoted, drained and removed.')
  expect(preview.consequences[0]?.text).toBe('2 managers will remain, and both are needed for a quorum.')
  expect(preview.commands![0]).toBe('docker node demote node3')
})

test('refuses to break the quorum, and warns if forced', () => {
  const context = createContext('node3', [
    manager('node1'),
    manager('node2', { state: 'down' }),
    manager('node3'),
  ])
  expect(() => getPreview(context, reached)).toThrow(expect.objectContaining({ code: 'swarm.quorumAtRisk' }))
  expect(previewLines(context, reached, true)[0]).toMatch(/^The swarm may lose its quorum\./)
})

test('removes a down manager without force', () => {
  const context = createContext('node3', [
    manager('node1'),
    manager('node2'),
    manager('node3', { state: 'down' }),
  ])
  expect(getPreview(context, null).commands).toEqual(['docker node demote node3', 'docker node rm node3'])
  expect(previewLines(context, null)).toContain(
    'node3 is down, so Swarmdeck cannot run “docker swarm leave” on it. If the node comes back, it will still consider itself a member. In that case, run “docker swarm leave --force” on the node.',
  )
})

test('forces a node to leave if it is down but directly reachable', () => {
  const context = createContext('node3', [
    manager('node1'),
    nodeOf('node2'),
    nodeOf('node3', { state: 'down' }),
  ])
  expect(getPreview(context, reached).commands).toEqual([
    'ssh root@10.0.0.13 docker swarm leave --force',
    'docker node rm node3',
  ])
  expect(previewLines(context, reached)).toContain(
    'node3 will be forced to leave the swarm, because it is listed as down but is still running. Swarmdeck will send the leave command to root@10.0.0.13. The node’s remaining swarm containers will stop.',
  )
})

test('explains why a down node cannot be told to leave', () => {
  const context = createContext('node3', [
    manager('node1'),
    nodeOf('node2'),
    nodeOf('node3', { state: 'down' }),
  ])
  const failed = (code: ErrorCode): NodeReachability => ({
    kind: 'failed',
    error: new AppError(code, 'Sample error.'),
  })
  const warning = 'If the node comes back, it will still consider itself a member'
  expect(previewLines(context, failed('ssh.authFailed')).join()).toContain(
    `cannot run “docker swarm leave” on it. Sample error. ${warning}`,
  )
  const locked = new AppError('nodeLink.otherMachine', 'It does not say.', {
    details: { nodeId: '', state: 'locked' },
  })
  expect(previewLines(context, { kind: 'failed', error: locked }).join()).toContain(
    `cannot run “docker swarm leave” on it. ${warning}`,
  )
})

test('does not suggest docker swarm leave if the server is now a different node', () => {
  const old = nodeOf('node3', { state: 'down' })
  const other = new AppError('nodeLink.otherMachine', '10.0.0.13 leads to node9, which is another node.')
  const joinedAgain = 'Another node has the same name or address, probably because the server rejoined.'
  for (const [others, reachability, reason] of [
    [[nodeOf('node3', { id: 'new', address: '10.0.0.9' })], missing, joinedAgain],
    [[nodeOf('db', { address: old.address })], missing, joinedAgain],
    [[], { kind: 'failed', error: other }, other.message],
  ] as const) {
    const preview = previewLines(createContext('node3', [manager('node1'), old, ...others]), reachability)
    expect(preview).toContain(
      `node3 is down, so only its entry in the node list will be removed. ${reason} The other node is not affected.`,
    )
    expect(preview.join()).not.toContain('docker swarm leave')
  }
})

test('uses the node id in commands and hints if the hostname is ambiguous', () => {
  const context = createContext('node3', [manager('node1'), nodeOf('node3'), nodeOf('node3', { id: 'new' })])
  expect(getPreview(context, reached).commands).toEqual([
    'docker node update --availability drain id-node3',
    'ssh root@10.0.0.13 docker swarm leave',
    'docker node rm id-node3',
  ])
  const advice = 'docker swarm leave on the server whose docker info shows NodeID id-node3.'
  expect(previewLines(context, missing, true).join()).toContain(advice)
})

test('includes jump hosts and the port in the ssh command', () => {
  const through: NodeReachability = {
    kind: 'reached',
    address: 'ops@10.0.0.13:2222 through root@a, root@b:22',
  }
  expect(getPreview(createContext('node3'), through).commands![1]).toBe(
    'ssh -J root@a,root@b:22 -p 2222 ops@10.0.0.13 docker swarm leave',
  )
})

test('refuses without a connection to the node, and lists the manual cleanup if forced', () => {
  expect(() => getPreview(createContext('node3'), missing)).toThrow(
    expect.objectContaining({
      code: 'nodeLink.none',
      message: 'Swarmdeck cannot send the leave command to node3. No route to this node is known.',
      details: { forcible: true },
    }),
  )
  const forced = getPreview(createContext('node3'), missing, true)
  expect(forced.commands).toEqual([
    'docker node update --availability drain node3',
    'docker node rm --force node3',
  ])
  expect(forced.consequences.map(({ text }) => text)).toContain(
    'node3 will still consider itself a member of the swarm.',
  )
})

test('refuses to remove the connected node, even with force', () => {
  expect(() => getPreview(createContext('node1', threeManagers), null, true)).toThrow(
    expect.objectContaining({ code: 'input.invalid', field: 'node' }),
  )
})
