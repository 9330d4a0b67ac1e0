import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '../engine.ts'
import {
  fakeEngine,
  type FakeEngine,
  type FakeRequest,
  type FakeResponse,
} from '#testing/engine/fakeEngine.ts'
import { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { initSwarm, joinSwarm, leaveSwarm, readJoinToken, readMembership } from './swarmMembership.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const token = 'SWMTKN-1-aaa-bbb'

describe('swarm membership', () => {
  let machines: FakeMachines
  const engineOf = (name: string): Promise<Engine> => machines.host(name).engine(signal)
  beforeEach(async () => {
    machines = await FakeMachines.of(2)
  })
  afterEach(() => machines.close())

  it('creates a swarm, joins it with a token and leaves it', async () => {
    const [one, two] = await Promise.all([engineOf('m1'), engineOf('m2')])
    const first = await initSwarm(one, { advertiseAddr: '10.0.0.1', labels: { made: 'here' } }, signal)
    expect(await readMembership(one, signal)).toMatchObject({
      state: 'active',
      manager: true,
      nodeId: first,
      swarmLabels: { made: 'here' },
    })
    const joinToken = await readJoinToken(one, 'worker', signal)
    const nodeId = await joinSwarm(
      two,
      { remoteAddrs: ['10.0.0.1:2377'], joinToken, advertiseAddr: '10.0.0.2' },
      signal,
    )
    expect(await readMembership(two, signal)).toMatchObject({
      nodeId,
      manager: false,
      swarmId: null,
      managers: [{ nodeId: first, address: '10.0.0.1:2377' }],
    })
    await leaveSwarm(two, { force: false }, signal)
    expect(await readMembership(two, signal)).toMatchObject({ state: 'inactive', nodeId: null })
    await leaveSwarm(two, { force: false }, signal)
  })

  it('rejects init and join on a node that is already in a swarm', async () => {
    const one = await engineOf('m1')
    await initSwarm(one, { advertiseAddr: '10.0.0.1' }, signal)
    await expect(initSwarm(one, { advertiseAddr: '10.0.0.1' }, signal)).rejects.toMatchObject({
      code: 'swarm.already',
    })
    await expect(joinSwarm(one, { remoteAddrs: ['x'], joinToken: token }, signal)).rejects.toMatchObject({
      code: 'swarm.already',
    })
  })

  it('fails a background join with the reported error or a timeout', async () => {
    const two = await engineOf('m2')
    const options = { remoteAddrs: ['10.0.0.99:2377'], joinToken: token, limitMs: 700 }
    machines.onRequest = (request) => {
      const machine = machines.machine('m2')
      if (request === 'm2 GET /info' && machine.state === 'pending') machine.state = 'error'
    }
    await expect(joinSwarm(two, options, signal)).rejects.toMatchObject({
      code: 'engine.failed',
      message: 'Could not join the swarm: half way.',
    })
    machines.onRequest = () => {}
    await leaveSwarm(two, { force: true }, signal)
    await expect(joinSwarm(two, options, signal)).rejects.toMatchObject({ code: 'timeout' })
    expect((await readMembership(two, signal)).state).toBe('pending')
  })
})

describe('membership requests', () => {
  let fake: FakeEngine
  const active = { Swarm: { NodeID: 'n1', LocalNodeState: 'active' } }
  const open = async (respond: (request: FakeRequest) => FakeResponse | undefined): Promise<void> => {
    fake = await fakeEngine((request) => (request.path === '/info' ? { body: active } : respond(request)))
  }
  const rejectWith = (message: string) => open(() => ({ status: 503, body: { message } }))
  afterEach(() => fake.close())

  it('match the requests of the Docker CLI', async () => {
    await open(({ path }) => ({ body: path === '/swarm/init' ? 'n1' : '' }))
    await initSwarm(
      fake.engine,
      {
        advertiseAddr: '10.0.0.1',
        defaultAddrPool: ['10.20.0.0/16'],
        subnetSize: 26,
        dataPathPort: 5789,
        autolock: true,
      },
      signal,
    )
    await joinSwarm(
      fake.engine,
      { remoteAddrs: ['10.0.0.1:2377'], joinToken: token, advertiseAddr: '10.0.0.2' },
      signal,
    )
    await leaveSwarm(fake.engine, { force: true }, signal)
    const sent = fake.requests.filter(({ method }) => method === 'POST')
    const bodyOf = ({ path, body }: FakeRequest): unknown => (path === '/swarm/leave' ? 'none is read' : body)
    expect(sent.map((each) => [each.path, each.query.toString(), bodyOf(each)])).toEqual([
      [
        '/swarm/init',
        '',
        {
          ListenAddr: '0.0.0.0:2377',
          AdvertiseAddr: '10.0.0.1',
          DataPathAddr: '',
          DataPathPort: 5789,
          DefaultAddrPool: ['10.20.0.0/16'],
          SubnetSize: 26,
          ForceNewCluster: false,
          Availability: 'active',
          AutoLockManagers: true,
          Spec: { EncryptionConfig: { AutoLockManagers: true } },
        },
      ],
      [
        '/swarm/join',
        '',
        {
          ListenAddr: '0.0.0.0:2377',
          AdvertiseAddr: '10.0.0.2',
          DataPathAddr: '',
          RemoteAddrs: ['10.0.0.1:2377'],
          JoinToken: token,
          Availability: 'active',
        },
      ],
      ['/swarm/leave', 'force=1', 'none is read'],
    ])
  })

  it.each([
    [
      'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster',
      'swarm.tokenRefused',
    ],
    ['invalid join token', 'swarm.tokenRefused'],
    ['remote CA does not match fingerprint. Expected: 9556fe7dcf56', 'swarm.tokenRefused'],
    [
      'rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing dial tcp 10.0.0.9:2377: connect: connection refused"',
      'docker.unreachable',
    ],
    [
      "manager stopped: can't initialize raft node: rpc error: code = Unknown desc = could not connect to prospective new cluster member using its advertised address: context deadline exceeded",
      'docker.unreachable',
    ],
    [
      'error while validating Root CA Certificate: x509: certificate has expired or is not yet valid: current time 2026-01-01T00:00:00Z is before 2026-02-01T00:00:00Z',
      'engine.failed',
    ],
    ['--live-restore daemon configuration is incompatible with swarm mode', 'engine.invalid'],
    ['--firewall-backend=nftables is incompatible with swarm mode', 'engine.invalid'],
    ['rpc error: code = DeadlineExceeded desc = context deadline exceeded', 'docker.unreachable'],
    ['disk on fire', 'engine.failed'],
  ])('maps the join error “%s” to %s without exposing the token', async (message, code) => {
    await rejectWith(message)
    const failure: unknown = await joinSwarm(
      fake.engine,
      { remoteAddrs: ['10.0.0.9:2377'], joinToken: token },
      signal,
    ).catch((error: unknown) => error)
    expect(failure).toMatchObject({ code })
    expect(JSON.stringify(failure)).not.toContain(token)
  })

  it('removes join tokens and unlock keys from a Docker error and from its cause', async () => {
    const key = 'SWMKEY-1-YwJ7uMPaCUHcYkHrwqEuvhMfNIlBDZTwKSCbr+sfR3c'
    const dockerMessage = `cannot use ${token} or ${key}`
    const options = { remoteAddrs: ['10.0.0.9:2377'], joinToken: token, limitMs: 1 }
    const attempts = [
      () => initSwarm(fake.engine, { advertiseAddr: '10.0.0.1' }, signal),
      () => joinSwarm(fake.engine, options, signal),
      () => leaveSwarm(fake.engine, { force: false }, signal),
    ]
    const errorText: string[] = []
    const collectError = async (attempt: () => Promise<unknown>): Promise<void> => {
      const error: unknown = await attempt().catch((failure: unknown) => failure)
      if (!(error instanceof AppError)) throw new Error('expected an AppError')
      errorText.push(`${JSON.stringify(error.toData())} ${String(error.cause)}`)
    }
    for (const message of [
      dockerMessage,
      `invalid join token: ${dockerMessage}`,
      `last manager: ${dockerMessage}`,
    ]) {
      await rejectWith(message)
      for (const attempt of attempts) await collectError(attempt)
      await fake.close()
    }
    for (const LocalNodeState of ['error', 'pending']) {
      fake = await fakeEngine(({ path }) => ({
        body: path === '/info' ? { Swarm: { LocalNodeState, Error: dockerMessage } } : '',
      }))
      await collectError(() => joinSwarm(fake.engine, options, signal))
      if (LocalNodeState === 'error') await fake.close()
    }
    expect(errorText.join()).toContain('cannot use SWMTKN-1-… or SWMKEY-1-…')
    for (const text of errorText) {
      expect(text).not.toContain(token)
      expect(text).not.toContain(key)
    }
  })

  it.each([
    [
      'You are attempting to leave the swarm on a node that is participating as a manager. Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message.',
      'swarm.lastManager',
      'This is the last manager. If it leaves, the swarm will be deleted.',
    ],
    [
      'You are attempting to leave the swarm on a node that is participating as a manager. Removing this node leaves 1 managers out of 2. Without a Raft quorum your swarm will be inaccessible. The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message.',
      'swarm.quorumAtRisk',
      'Without this node, only 1 of 2 managers would remain, and the swarm would lose quorum.',
    ],
  ])('maps the leave error “%s” to %s', async (message, code, errorText) => {
    await rejectWith(message)
    await expect(leaveSwarm(fake.engine, { force: false }, signal)).rejects.toMatchObject({
      code,
      message: errorText,
    })
  })
})
