import { afterEach, describe, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import { fakeNodeLinks } from '../../../../testing/docker/fakeNodeLinks.ts'
import type { KnownNode } from '../../../core/nodeLinks/nodeLinks.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { failure } from './readRecovery.ts'
import { readRecovery, seesLeader } from './readRecovery.ts'

const noLeader = 'rpc error: code = Unknown desc = The swarm does not have a leader.'
const swarmOf = (number: number, more: object = {}): object => ({
  NodeID: `n${number}`,
  NodeAddr: `10.0.0.1${number}`,
  LocalNodeState: 'active',
  ControlAvailable: true,
  Error: noLeader,
  RemoteManagers: [1, 2, 3].map((each) => ({ NodeID: `n${each}`, Addr: `10.0.0.1${each}:2377` })),
  ...more,
})
const engines: FakeEngine[] = []
afterEach(async () => {
  await Promise.all(engines.splice(0).map((engine) => engine.close()))
})
async function engineOf(number: number, more: object = {}): Promise<Engine> {
  const fake = await fakeEngine(
    bodiesByPath({ '/info': { Name: `node${number}`, Swarm: swarmOf(number, more) } }),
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
/** What is looked at again and again offers no refused login anew. */
const unaskedOnly = (links: ReturnType<typeof fakeNodeLinks>) => ({
  ...links,
  host: () => Promise.reject(new Error('the login would be offered each time')),
})
const read = (
  engine: Engine,
  nodes: Parameters<typeof fakeNodeLinks>[0],
  seen: readonly KnownNode[] = known,
) =>
  readRecovery(
    {
      connection: { id: 'c1', name: 'lab' },
      engine,
      nodeLinks: unaskedOnly(fakeNodeLinks(nodes, { known: seen })),
      unlockKeys: { lastSwarm: () => 'swarm1' },
      backups: { list: async () => [] },
    },
    signal,
  )
const states = ({ managers }: Awaited<ReturnType<typeof read>>): string[] =>
  managers.map(({ name, state }) => `${name} ${state}`)

describe('a swarm without quorum', () => {
  it('is told by the connected engine and by each manager’s own link', async () => {
    const recovery = await read(await engineOf(1), {
      n2: hostWith(new AppError('docker.notRunning', 'The engine does not listen.')),
      n3: new AppError('ssh.unreachable', 'No route.'),
    })
    expect(states(recovery)).toEqual(['node1 connected', 'node2 engineDown', 'node3 unreachable'])
    expect(recovery).toMatchObject({ swarmId: 'swarm1', quorum: false, needed: 2, up: 1 })
    expect(recovery.managers[2]?.error?.code).toBe('ssh.unreachable')
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach', 'start', 'force', 'rejoin'])
  })

  it('tells a manager that refuses the login from one that is away, and offers it the login no second time', async () => {
    const refused = new AppError('ssh.authFailed', 'node2 did not accept the key.')
    const nodes = { n2: refused, n3: new AppError('ssh.unreachable', 'No route.') }
    const recovery = await read(await engineOf(1), nodes)
    expect(states(recovery)).toEqual(['node1 connected', 'node2 loginRefused', 'node3 unreachable'])
    expect(recovery.managers[1]?.detail).toBe(
      'Its machine answers and lets nobody in from here: node2 did not accept the key',
    )
    expect(recovery.steps.map(({ title }) => title).slice(0, 2)).toEqual([
      'Bring node3 back within reach',
      'Get into node2',
    ])
  })

  it('tells managers that wait, that are locked, and that left', async () => {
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

  it('is told as such also while a leader that lost the others has not stepped down yet', async () => {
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
    const away = new AppError('ssh.unreachable', 'No route.')
    const recovery = await read(leader.engine, { n2: away, n3: away })
    expect(recovery).toMatchObject({ quorum: false, needed: 2, up: 1 })
    expect(recovery.steps.map(({ kind }) => kind)).toContain('force')
  })

  it('sees that the others still have a leader', async () => {
    const recovery = await read(await engineOf(1), {
      n2: hostWith(await engineOf(2, { Error: '', Cluster: { ID: 'swarm1' } })),
      n3: hostWith(await engineOf(3, { Error: '', Cluster: { ID: 'swarm1' } })),
    })
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach'])
    expect(recovery.quorum).toBe(false)
  })

  it('names another manager that sees a leader, also to one that is locked', async () => {
    const locked = await engineOf(1, { LocalNodeState: 'locked', NodeID: '', ControlAvailable: false })
    const asked = async (error: string): Promise<string | null> => {
      const other = await engineOf(2, { Error: error, Cluster: { ID: 'swarm1' } })
      const nodeLinks = fakeNodeLinks({ n2: hostWith(other) }, { known })
      const connection = { id: 'c1', name: 'lab' }
      return seesLeader(
        { connection, engine: locked, nodeLinks, unlockKeys: { lastSwarm: () => 'swarm1' } },
        signal,
      )
    }
    expect(await asked('')).toBe('node2')
    expect(await asked(noLeader)).toBeNull()
  })

  it('knows the other managers even where its own engine is locked and names none', async () => {
    const locked = await engineOf(1, {
      LocalNodeState: 'locked',
      NodeID: '',
      ControlAvailable: false,
      RemoteManagers: null,
    })
    const recovery = await read(locked, { n2: new AppError('timeout', 'No answer.') })
    expect(states(recovery)).toEqual(['node1 locked', 'node2 unreachable', 'node3 unknown'])
    expect(recovery.up).toBe(0)
  })

  it('tells an engine that takes no part from one that is down, and says where its certificate has expired', async () => {
    const off = { LocalNodeState: 'error', NodeID: '', ControlAvailable: false, RemoteManagers: null }
    const ended =
      'certificate (1 - n1) not valid after Wed, 01 Apr 2026 00:00:00 UTC, and it is currently Mon, 21 Dec 2026 08:08:12 UTC: x509: certificate has expired'
    const engine = await engineOf(1, { ...off, Error: ended })
    const others = {
      n2: hostWith(await engineOf(2, { ...off, Error: 'listen tcp :2377: address already in use' })),
      n3: new AppError('ssh.unreachable', 'No route.'),
    }
    const recovery = await read(engine, others)
    expect(states(recovery)).toEqual(['node1 expired', 'node2 partDown', 'node3 unreachable'])
    expect(recovery.managers[0]?.detail).toContain('expired on 2026-04-01 00:00 UTC')
    expect(recovery.managers[1]?.detail).toContain('address already in use')
    expect(recovery.steps.map(({ kind }) => kind)).toEqual(['reach', 'start', 'force', 'rejoin'])
    // Nobody had ever connected to it before.
    expect(states(await read(engine, {}, []))).toEqual(['node1 expired'])
  })

  it('names a manager by its address that was never seen, and says that nobody can ask it', async () => {
    const recovery = await read(await engineOf(1), {}, [])
    expect(states(recovery)).toEqual(['node1 connected', '10.0.0.12 unknown', '10.0.0.13 unknown'])
    expect(recovery.managers[1]).toMatchObject({
      detail: 'There is no link to ask it',
      error: { code: 'nodeLink.none' },
    })
  })

  it('is told of a machine that was thrown out of its swarm, too', async () => {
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

describe('what an error on the way to a manager says', () => {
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
    expect(failure(new AppError(code, 'Why.')).state).toBe(state)
  })

  it('a machine that boots hangs up on every login: that is no refusal', () => {
    const hungUp = new AppError('ssh.authFailed', 'It hung up.', { details: { undecided: true } })
    expect(failure(hungUp).state).toBe('unknown')
  })

  it.each([
    ['locked', 'locked'],
    ['error', 'partDown'],
    ['inactive', 'otherSwarm'],
  ])('an engine at that address that is %s, and does not say who it is: %s', (state, outlook) => {
    const error = new AppError('nodeLink.otherMachine', 'Not in this swarm.', { details: { state } })
    expect(failure(error).state).toBe(outlook)
  })
})
