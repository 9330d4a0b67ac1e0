import { afterEach, describe, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeNodeConnections } from '#testing/docker/fakeNodeConnections.ts'
import type { KnownNode } from '#core/nodeConnections/nodeConnections.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { inferStateFromError } from './diagnoseQuorum.ts'
import { readRecovery, findManagerWithLeader } from './diagnoseQuorum.ts'

const noLeader = 'rpc error: code = Unknown desc = The swarm does not have a leader.'
const swarmOf = (number: number, overrides: object = {}): object => ({
  NodeID: `n${number}`,
  NodeAddr: `10.0.0.1${number}`,
  LocalNodeState: 'active',
  ControlAvailable: true,
  Error: noLeader,
  RemoteManagers: [1, 2, 3].map((each) => ({ NodeID: `n${each}`, Addr: `10.0.0.1${each}:2377` })),
  ...overrides,
})
const engines: FakeEngine[] = []
afterEach(async () => {
  await Promise.all(engines.splice(0).map((engine) => engine.close()))
})
async function engineOf(number: number, overrides: object = {}): Promise<Engine> {
  const fake = await fakeEngine(
    bodiesByPath({ '/info': { Name: `node${number}`, Swarm: swarmOf(number, overrides) } }),
  )
  engines.push(fake)
  return fake.engine
}
const known: KnownNode[] = [1, 2, 3, 4].map((number) => ({
  nodeId: `n${number}`,
  hostname: `node${number}`,
  address: `10.0.0.1${number}`,
  manager: number < 4,
}))
const { signal } = new AbortController()
const hostWith = (engine: Engine | AppError) => fakeHost({ engine, run: () => ({}) })
const read = (
  engine: Engine,
  nodes: Parameters<typeof fakeNodeConnections>[0],
  seen: readonly KnownNode[] = known,
) =>
  readRecovery(
    {
      connection: { id: 'c1', name: 'lab' },
      engine,
      nodeConnections: fakeNodeConnections(nodes, { known: seen }),
      unlockKeys: { lastSwarm: () => 'swarm1' },
      backups: { list: async () => [] },
    },
    signal,
  )
const states = ({ managers }: Awaited<ReturnType<typeof read>>): string[] =>
  managers.map(({ name, state }) => `${name} ${state}`)

describe('a swarm without quorum', () => {
  it('is assessed through the connected node and each manager connection', async () => {
    const recovery = await read(await engineOf(1), {
      n2: hostWith(new AppError('docker.notRunning', 'Docker is not running.')),
      n3: new AppError('ssh.unreachable', 'No route.'),
    })
    expect(states(recovery)).toEqual(['node1 connected', 'node2 engineDown', 'node3 unreachable'])
    expect(recovery).toMatchObject({ swarmId: 'swarm1', quorum: false, needed: 2, up: 1 })
    expect(recovery.managers[2]?.error?.code).toBe('ssh.unreachable')
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach', 'start', 'force', 'rejoin'])
  })

  it('does not read the last group of an IPv6 address as a port', async () => {
    const unreachable = new AppError('ssh.unreachable', 'No route.')
    const { managers, steps } = await read(
      await engineOf(1, { NodeAddr: 'fd00::1', RemoteManagers: [] }),
      { n2: unreachable, n3: unreachable },
      known.map((node, index) => ({ ...node, address: `fd00::${index + 1}` })),
    )
    expect(steps.flatMap(({ commands }) => commands)).toContain('ping -c 3 fd00::2')
    expect(managers.map(({ address }) => address)).toEqual([1, 2, 3].map((each) => `[fd00::${each}]:2377`))
  })

  it('distinguishes a rejected login from an unreachable manager, and does not retry the login', async () => {
    const refused = new AppError('ssh.authFailed', 'node2 did not accept the key.')
    const nodes = { n2: refused, n3: new AppError('ssh.unreachable', 'No route.') }
    const recovery = await read(await engineOf(1), nodes)
    expect(states(recovery)).toEqual(['node1 connected', 'node2 loginRefused', 'node3 unreachable'])
    expect(recovery.managers[1]?.detail).toBe('The node rejected the login: node2 did not accept the key')
    expect(recovery.steps.map(({ title }) => title).slice(0, 2)).toEqual([
      'Bring node3 back online',
      'Restore access to node2',
    ])
  })

  it('identifies managers that are waiting, locked or no longer members', async () => {
    const recovery = await read(await engineOf(1), {
      n2: hostWith(await engineOf(2, { LocalNodeState: 'locked', NodeID: '', ControlAvailable: false })),
      n3: hostWith(
        await engineOf(3, { LocalNodeState: 'inactive', NodeID: '', ControlAvailable: false, Error: '' }),
      ),
    })
    expect(states(recovery)).toEqual(['node1 connected', 'node2 locked', 'node3 otherSwarm'])
    const waiting = await read(await engineOf(1), {
      n2: hostWith(await engineOf(2)),
      n3: hostWith(await engineOf(3)),
    })
    expect(states(waiting)).toEqual(['node1 connected', 'node2 running', 'node3 running'])
    expect(waiting.up).toBe(3)
  })

  it('is detected before the old leader steps down', async () => {
    const nodes = [1, 2, 3].map((number) => ({
      ID: `n${number}`,
      Version: { Index: 1 },
      Spec: { Role: 'manager', Availability: 'active' },
      Description: { Hostname: `node${number}` },
      ManagerStatus: {
        Leader: number === 1,
        Reachability: number === 1 ? 'reachable' : 'unreachable',
        Addr: `10.0.0.1${number}:2377`,
      },
    }))
    const leader = await fakeEngine(
      bodiesByPath({
        '/info': { Name: 'node1', Swarm: swarmOf(1, { Error: '' }) },
        '/nodes': nodes,
      }),
    )
    engines.push(leader)
    const unreachable = new AppError('ssh.unreachable', 'No route.')
    const recovery = await read(leader.engine, { n2: unreachable, n3: unreachable })
    expect(recovery).toMatchObject({ quorum: false, needed: 2, up: 1 })
    expect(recovery.steps.map(({ kind }) => kind)).toContain('force')
  })

  it('detects that the other managers still have a leader', async () => {
    const recovery = await read(await engineOf(1), {
      n2: hostWith(await engineOf(2, { Error: '', Cluster: { ID: 'swarm1' } })),
      n3: hostWith(await engineOf(3, { Error: '', Cluster: { ID: 'swarm1' } })),
    })
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach'])
    expect(recovery.quorum).toBe(false)
  })

  it('finds another manager with a leader, even from a locked node', async () => {
    const locked = await engineOf(1, { LocalNodeState: 'locked', NodeID: '', ControlAvailable: false })
    const findWitness = async (error: string): Promise<string | null> => {
      const other = await engineOf(2, { Error: error, Cluster: { ID: 'swarm1' } })
      const nodeConnections = fakeNodeConnections({ n2: hostWith(other) }, { known })
      const connection = { id: 'c1', name: 'lab' }
      return findManagerWithLeader(
        { connection, engine: locked, nodeConnections, unlockKeys: { lastSwarm: () => 'swarm1' } },
        signal,
      )
    }
    expect(await findWitness('')).toBe('node2')
    expect(await findWitness(noLeader)).toBeNull()
  })

  it('lists previously seen managers if the connected node is locked', async () => {
    const locked = await engineOf(1, {
      LocalNodeState: 'locked',
      NodeID: '',
      ControlAvailable: false,
      RemoteManagers: null,
    })
    const recovery = await read(locked, { n2: new AppError('timeout', 'No response.') })
    expect(states(recovery)).toEqual(['node1 locked', 'node2 unreachable', 'node3 unknown'])
    expect(recovery.up).toBe(0)
  })

  it('identifies nodes that dropped out of the swarm and expired certificates', async () => {
    const off = { LocalNodeState: 'error', NodeID: '', ControlAvailable: false, RemoteManagers: null }
    const expiryError =
      'certificate (1 - n1) not valid after Wed, 01 Apr 2026 00:00:00 UTC, and it is currently Mon, 21 Dec 2026 08:08:12 UTC: x509: certificate has expired'
    const engine = await engineOf(1, { ...off, Error: expiryError })
    const others = {
      n2: hostWith(await engineOf(2, { ...off, Error: 'listen tcp :2377: address already in use' })),
      n3: new AppError('ssh.unreachable', 'No route.'),
    }
    const recovery = await read(engine, others)
    expect(states(recovery)).toEqual(['node1 expired', 'node2 partDown', 'node3 unreachable'])
    expect(recovery.managers[0]?.detail).toContain('expired on 2026-04-01 00:00 UTC')
    expect(recovery.managers[1]?.detail).toContain('address already in use')
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach', 'start', 'force', 'rejoin'])
    // The expired certificate must also be detected if Swarmdeck has no earlier record of the node.
    expect(states(await read(engine, {}, []))).toEqual(['node1 expired'])
  })

  it('shows the address of an unknown manager and reports that it has no connection', async () => {
    const recovery = await read(await engineOf(1), {}, [])
    expect(states(recovery)).toEqual(['node1 connected', '10.0.0.12 unknown', '10.0.0.13 unknown'])
    expect(recovery.managers[1]).toMatchObject({
      detail: 'Swarmdeck has no connection to this node',
      error: { code: 'nodeLink.none' },
    })
  })

  it('can be assessed from a node that is no longer in the swarm', async () => {
    const outside = await engineOf(4, {
      LocalNodeState: 'inactive',
      NodeID: '',
      ControlAvailable: false,
      RemoteManagers: null,
    })
    const recovery = await read(outside, {})
    expect(states(recovery)).toEqual(['node1 unknown', 'node2 unknown', 'node3 unknown'])
  })
})

describe('inferring manager state from a connection error', () => {
  it.each<[ErrorCode, string]>([
    ['ssh.unreachable', 'unreachable'],
    ['ssh.jumpFailed', 'unreachable'],
    ['timeout', 'unreachable'],
    ['docker.notRunning', 'engineDown'],
    ['docker.notFound', 'engineDown'],
    ['docker.permission', 'unknown'],
    ['ssh.authFailed', 'loginRefused'],
    ['ssh.hostKeyUnknown', 'unknown'],
    ['nodeLink.none', 'unknown'],
    ['nodeLink.otherMachine', 'otherSwarm'],
  ])('%s: %s', (code, state) => {
    expect(inferStateFromError(new AppError(code, 'Why.')).state).toBe(state)
  })

  it('does not treat a booting node that closes the connection as a rejected login', () => {
    const hungUp = new AppError('ssh.authFailed', 'It hung up.', { details: { undecided: true } })
    expect(inferStateFromError(hungUp).state).toBe('unknown')
  })

  it.each([
    ['locked', 'locked'],
    ['error', 'partDown'],
    ['inactive', 'otherSwarm'],
  ])('maps an unidentified node in state %s to %s', (state, expected) => {
    const error = new AppError('nodeLink.otherMachine', 'Not in this swarm.', { details: { state } })
    expect(inferStateFromError(error).state).toBe(expected)
  })
})
