// Tests that commands and secrets reach only the node that they are meant for.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { createClusterState, createThreeNodes, id, never, ssh } from '#testing/docker/threeNodesFixture.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { fillMissingSecrets } from '../store/endpointSecrets.ts'
import { confirmNode, inspectNode } from './inspectNode.ts'
import type { NoFallbackManagerError } from './nodeConnections.ts'

it.each([
  ['n1', 'active', false, true],
  ['n2', 'active', true, false],
  ['n2', 'pending', true, false],
  ['', 'inactive', true, false],
  ['', 'locked', false, false],
  ['', 'locked', true, true],
])(
  'takes the node %j (%s, reached before: %s) for n1: %s',
  async (NodeID, LocalNodeState, verified, isAccepted) => {
    const docker = await fakeEngine(bodiesByPath({ '/info': { Swarm: { NodeID, LocalNodeState } } }))
    onTestFinished(() => docker.close())
    const result = await confirmNode(fakeHost({ engine: docker.engine }), 'n1', verified, never).then(
      () => 'accepted',
      ({ code }: AppError) => code,
    )
    expect(result).toBe(isAccepted ? 'accepted' : 'nodeLink.otherMachine')
  },
)

it('checks only the identity for a command, and claims no root access', async () => {
  const docker = await fakeEngine(bodiesByPath({ '/info': { Swarm: { NodeID: 'n1' } } }))
  onTestFinished(() => docker.close())
  const inspect = (nodeId: string) =>
    inspectNode(fakeHost({ engine: docker.engine }), nodeId, false, never, () => {}, { isOneShot: true })
  expect(await inspect('n1')).toEqual({ kind: 'node', facts: { latencyMs: null, engineVersion: '26.1' } })
  expect(docker.urls()).toEqual(['/info'])
  await expect(inspect('n2')).rejects.toMatchObject({ code: 'nodeLink.otherMachine' })
})

it.each([
  ['node1', 'locked', true],
  ['other', 'locked', false],
  ['node1', 'inactive', false],
])('takes %s (%s, never reached) for the manager node1: %s', async (Name, LocalNodeState, isAccepted) => {
  const docker = await fakeEngine(bodiesByPath({ '/info': { Name, Swarm: { LocalNodeState } } }))
  onTestFinished(() => docker.close())
  const confirming = confirmNode(fakeHost({ engine: docker.engine }), 'n1', false, never, 'node1')
  expect(await confirming.then(Boolean, () => false)).toBe(isAccepted)
})

async function startNodes(changes: Record<string, object> = {}) {
  const fixture = await createThreeNodes()
  onTestFinished(() => fixture.close())
  const state = createClusterState('n1', 'n2', 'n3')
  const nodes = [...state.nodes].map(
    ([nodeId, node]) => [nodeId, sampleNode({ ...node, ...changes[nodeId] })] as const,
  )
  fixture.snapshot = { ...state, nodes: new Map(nodes) }
  return fixture
}

describe('an open connection', () => {
  it('is no longer used once another node responds at its address', async () => {
    const { links, machines } = await startNodes()
    await links.host(id, 'n2', never)
    machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    const now = performance.now.bind(performance)
    vi.spyOn(performance, 'now').mockImplementation(() => now() + 5_000)
    await expect(links.host(id, 'n2', never)).rejects.toMatchObject({ code: 'nodeLink.otherMachine' })
  })

  it.each([
    ['n1', true, 'accepted'],
    ['n1', false, 'nodeLink.otherMachine'],
    ['n2', true, 'nodeLink.otherMachine'],
  ])('to %s relies on the cluster connection (confirmed: %s): %s', async (node, isConfirmed, expected) => {
    const fixture = await startNodes()
    fixture.route = { ...fixture.route, nodeId: 'n1', isConfirmed }
    const { address } = await fixture.links.host(id, node, never)
    // Only a new check would notice this.
    fixture.machines.set(address, { nodeId: 'n3' })
    const now = performance.now.bind(performance)
    vi.spyOn(performance, 'now').mockImplementation(() => now() + 5_000)
    const result = await fixture.links.host(id, node, never).then(
      () => 'accepted',
      ({ code }: AppError) => code,
    )
    expect(result).toBe(expected)
  })

  it('fails its test once another node responds at its address', async () => {
    const fixture = await startNodes()
    await fixture.links.host(id, 'n2', never)
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    expect((await fixture.testNode('n2')).state).toMatchObject({ error: { code: 'nodeLink.otherMachine' } })
  })
})

it('does not guess between two nodes with the same hostname', async () => {
  const { links } = await startNodes({ n3: { hostname: 'node2' } })
  await expect(links.host(id, 'node2', never)).rejects.toMatchObject({ code: 'engine.notFound' })
})

it.each([
  ['the same manager', {}, true, 'n2'],
  ['a manager of another swarm', { NodeID: 'stranger' }, true, 'nodeLink.otherMachine'],
  ['a demoted manager', { ControlAvailable: false }, true, 'swarm.notManager'],
  ['a demoted manager', { ControlAvailable: false }, false, 'swarm.notManager'],
  ['a locked manager', { NodeID: '', LocalNodeState: 'locked' }, true, 'swarm.locked'],
])(
  'fails over only to the expected manager: %s %j, reached before: %s',
  async (_, changes, isKnown, expected) => {
    const { links, engines } = await startNodes({ n2: { role: 'manager' }, n3: { role: 'worker' } })
    if (isKnown) await links.host(id, 'n2', never)
    const Swarm = { NodeID: 'n2', LocalNodeState: 'active', ControlAvailable: true, ...changes }
    engines.get('n2')!.intercept = bodiesByPath({ '/info': { Swarm } })
    const result = await links.otherManager(id, never).then(
      (manager) => manager?.nodeId,
      ({ others }: NoFallbackManagerError) => others[0]?.error.code,
    )
    expect(result).toBe(expected)
  },
)

it.each([
  [{}, true],
  [{ host: 'other' }, false],
  [{ port: 2222 }, false],
  [{ user: 'root' }, false],
  [{ auth: { kind: 'password' } }, false],
  [{ auth: { kind: 'key', path: '/other' } }, false],
])('reuses saved secrets for a login that differs by %j: %s', (changes, isReused) => {
  const login = { host: 'node', user: 'ops', auth: { kind: 'key', path: '/key' } }
  const saved = { endpoint: ssh(login), secrets: { hops: ['passphrase'], sudo: 'sudo password' } }
  expect(fillMissingSecrets(ssh({ ...login, ...changes }), { hops: [] }, [saved])).toEqual(
    isReused ? saved.secrets : { hops: [null], sudo: null },
  )
})
