import { beforeAll, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { BrokenRoute, NetworkState } from '#shared/model/setup/networkTest.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { rawNode, rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { fakeNodeHost, run as runAction, runSteps, startFakeSwarm } from '#testing/nodes/nodeActionFixture.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { nodeUpdateActions } from './actions.ts'
import { createDemoServer } from './demoPackageManager.ts'
import type { Work } from './poll.ts'
import type { Server } from './sshPackageManager.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const at = '2026-01-01T00:00:00Z'
const route: BrokenRoute = {
  from: 'id-node1',
  to: 'id-node2',
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 1,
  arrived: 0,
  latencyMs: null,
  reason: '',
  rule: '',
  holder: '',
  remedies: [],
  place: '',
  tests: 1,
  since: at,
}

const aptError = new AppError('host.commandFailed', 'apt failed.', { details: { exitCode: 100 } })
const timeoutError = new AppError('timeout', 'Timed out.')

async function* fail(error: AppError, after: Work | [] = []): Work {
  yield* after
  throw error
}

async function setUp({
  runsSwarmdeck = false,
  isRule = false,
  availability = 'active',
  breaksNetwork = false,
  failsDownload = false,
  staysIncomplete = false,
  hasBrokenRoute = false,
}) {
  const worker = rawNode('node2')
  worker.Spec.Availability = availability
  const swarm = await startFakeSwarm({ nodes: [rawNode('node1', 'leader'), worker] })
  swarm.intercept = ({ path }) =>
    path === '/swarm' ? { body: { ID: 'swarm', Version: { Index: 1 }, Spec: {} } } : undefined
  const { host, own } = await fakeNodeHost(worker.ID, () => {})
  const demo = createDemoServer(nodeOf('node2'))
  const server: Server = {
    ...demo,
    async *download() {
      yield { detail: 'Connecting' }
      if (failsDownload) throw new AppError('host.commandFailed', 'The mirror is unreachable.')
    },
    inspect: async () => {
      const pending = await demo.inspect('root', signal)
      const incomplete = staysIncomplete && pending?.packages.length === 0
      if (incomplete) vi.setSystemTime(Date.now() + 3_600_000)
      return pending && { ...pending, runsSwarmdeck, incomplete }
    },
  }
  const testNetwork = async (): Promise<NetworkState> => {
    const isBroken = breaksNetwork && (await demo.inspect('root', signal))?.packages.length === 0
    if (isBroken || hasBrokenRoute) vi.setSystemTime(Date.now() + 3_600_000)
    const nodes = ['node1', 'node2'].map((name) => ({
      id: `id-${name}`,
      name,
      address: '',
      manager: false,
      untested: '',
    }))
    const latest = {
      at,
      tookMs: 1,
      probes: 1,
      nodes,
      ways: {},
      latencies: [],
      broken: isBroken || hasBrokenRoute ? [route] : [],
    }
    return { everyMinutes: 0, running: false, latest, overlay: null, earlier: [] }
  }
  const defaults = toolsWith({})
  const tools = toolsWith({
    caller: { ...defaults.caller, ...(isRule && { ruleId: 'rule' }) },
    clusterState: async () => swarm.tools.state(),
    nodeHost: async () => host,
    replicaJournal: {
      ...defaults.replicaJournal,
      pins: { get: () => null, add() {}, remove() {}, releaseLater() {} },
    },
    updates: { ...defaults.updates, server: () => server, testNetwork },
  })
  const start = () =>
    nodeUpdateActions['node.update'].run(
      { kind: 'node.update', nodes: ['node2'] },
      { engine: swarm.engine, tools, signal },
    )
  return {
    swarm,
    worker,
    workerEngine: own,
    tools,
    server,
    run: async (stopAt?: string) =>
      runSteps(swarm, await start(), ({ detail }, stop) => {
        if (stopAt !== undefined && detail.startsWith(stopAt)) stop()
      }),
    read: async () => {
      const node = (await listNodes(swarm.engine, signal)).find(({ id }) => id === worker.ID)
      const pending = await demo.inspect('root', signal)
      return {
        availability: node?.availability,
        updates: pending?.packages.length,
        reboot: pending?.rebootRequired,
      }
    },
  }
}

test.each([
  ['Draining', { updates: 3, reboot: false }],
  ['Setting up', { updates: 0, reboot: true }],
  ['Rebooting', { updates: 0, reboot: false }],
])('a stop at “%s” finishes that phase and activates the node', async (phase, expected) => {
  const { run, read } = await setUp({})
  expect(await run(phase)).toMatchObject({ state: 'stopped' })
  expect(await read()).toEqual({ availability: 'active', ...expected })
})

test.each([
  { Type: 'volume', Source: 'uploads', Target: '/data' },
  { Type: 'bind', Source: '/srv/uploads', Target: '/data' },
])('a service with data in a $Type mount is pinned before its node is drained', async (mount) => {
  const { swarm, worker, run } = await setUp({})
  const service = rawService('files', 1)
  service.Spec.TaskTemplate['ContainerSpec'] = { Image: 'web:1', Mounts: [mount] }
  const task = rawTask('files', 1, 'node2')
  swarm.services.set(service.ID, service)
  swarm.tasks = [task]
  let placementAtDrain: unknown
  swarm.onChange = () => {
    const isDrained = worker.Spec.Availability === 'drain'
    if (isDrained) placementAtDrain ??= service.Spec.TaskTemplate['Placement'] ?? 'none'
    swarm.tasks = isDrained ? [] : [task]
  }
  expect(await run()).toMatchObject({ state: 'converged' })
  expect(placementAtDrain).toEqual({
    Constraints: ['node.labels.swarmdeck.previous-task!=none', `node.id==${worker.ID}`],
  })
})

test('a drained node stays drained', async () => {
  const { run, read } = await setUp({ availability: 'drain' })
  expect(await run()).toMatchObject({ state: 'converged' })
  expect(await read()).toEqual({ availability: 'drain', updates: 0, reboot: false })
})

test('a node whose network breaks is not activated, even by a second attempt', async () => {
  const { run, read } = await setUp({ breaksNetwork: true })
  await expect(run()).rejects.toThrow('node1 cannot reach node2 on 4789/udp. node2 is drained')
  await expect(run()).rejects.toThrow('node1 cannot reach node2')
  expect(await read()).toMatchObject({ availability: 'drain' })
})

test('the node that runs Swarmdeck is not rebooted', async () => {
  const { run } = await setUp({ runsSwarmdeck: true })
  expect(await run()).toMatchObject({ detail: 'Updated node2. node2 still requires a reboot' })
})

test('an automation rule does not update the node that runs Swarmdeck', async () => {
  const { run, read } = await setUp({ runsSwarmdeck: true, isRule: true })
  await expect(run()).rejects.toThrow('runs Swarmdeck')
  expect(await read()).toMatchObject({ availability: 'active', updates: 3 })
})

test('a failed download leaves the node in service', async () => {
  const { run, read } = await setUp({ failsDownload: true })
  await expect(run()).rejects.toThrow('mirror')
  expect(await read()).toMatchObject({ availability: 'active', updates: 3 })
})

test('a node with unconfigured packages is not rebooted', async () => {
  const { run, read } = await setUp({ staysIncomplete: true })
  await expect(run()).rejects.toThrow('not configured')
  expect(await read()).toMatchObject({ availability: 'drain', reboot: true })
})

test.each([
  ['exits before it changes a package', aptError, false, 'active'],
  ['exits after it changed a package', aptError, true, 'drain'],
  ['may still be running', timeoutError, false, 'drain'],
])('a failed installation that %s', async (_, error, installs, availability) => {
  const { run, read, server } = await setUp({})
  const install = server.install.bind(server)
  server.install = (...args) => fail(error, installs ? install(...args) : [])
  await expect(run()).rejects.toThrow(error.message)
  expect(await read()).toMatchObject({ availability })
})

test('a second attempt that changes nothing does not activate the node', async () => {
  const { run, read, server } = await setUp({})
  for (const error of [timeoutError, aptError]) {
    server.install = () => fail(error)
    await expect(run()).rejects.toThrow(error.message)
  }
  expect(await read()).toMatchObject({ availability: 'drain' })
})

test('a node that someone pauses during the drain stays paused', async () => {
  const { run, read, swarm, worker } = await setUp({})
  swarm.onChange = () => {
    if (worker.Spec.Availability === 'drain') worker.Spec.Availability = 'pause'
  }
  await expect(run()).rejects.toThrow('Someone set node2 to pause')
  expect(await read()).toMatchObject({ availability: 'pause' })
})

test('a resumed update ignores a route that was broken before the first attempt', async () => {
  const { run, server, worker } = await setUp({ hasBrokenRoute: true })
  vi.spyOn(server, 'reboot').mockReturnValueOnce(fail(timeoutError)).mockReturnValueOnce(fail(timeoutError))
  await expect(run()).rejects.toThrow('node2 is drained')
  await expect(run()).rejects.toThrow('node2 is drained')
  expect(await run()).toMatchObject({ state: 'converged' })
  expect(worker.Spec).toEqual(rawNode('node2').Spec)
})

test.each(['activates', 'drains'])(
  'a failed update is abandoned when Swarmdeck %s the node',
  async (change) => {
    const { run, read, server, swarm, worker } = await setUp({})
    vi.spyOn(server, 'install').mockReturnValueOnce(fail(timeoutError))
    await expect(run()).rejects.toThrow('node2 is drained')
    if (change === 'activates') {
      await runAction(swarm, { kind: 'node.availability', node: 'node2', availability: 'active' })
      worker.Spec.Availability = 'drain'
    } else {
      worker.Spec.Availability = 'active'
      await runAction(swarm, { kind: 'node.drain', node: 'node2', scaleUpFirst: false })
    }
    await run()
    expect(await read()).toMatchObject({ availability: 'drain', updates: 0 })
  },
)

test('a ready node whose Docker reports an error without a message is updated', async () => {
  const { run, read, worker, workerEngine } = await setUp({})
  workerEngine.intercept = () => ({
    body: { Swarm: { NodeID: worker.ID, LocalNodeState: 'error', Error: '' } },
  })
  expect((await run()).detail).toContain('Updated node2. Restart Docker on node2')
  expect(await read()).toMatchObject({ availability: 'active', updates: 0 })
})

test('a node whose Docker has dropped out of the swarm is not drained', async () => {
  const { run, worker, workerEngine } = await setUp({})
  workerEngine.intercept = () => {
    vi.setSystemTime(Date.now() + 3_600_000)
    return { body: { Swarm: { NodeID: '', LocalNodeState: 'error', Error: 'certificate has expired' } } }
  }
  await expect(run()).rejects.toThrow('certificate has expired')
  expect(worker).toEqual(rawNode('node2'))
})

test.each([
  [['29.1.3', '29.1.3'], true, /no traffic between Docker 29.1.3 and 29.8.0/],
  [['29.1.3', '29.1.3'], false, /mirror/],
  [['29.8.0', '29.1.3'], true, /mirror/],
  [['29.2.1', '29.2.1'], true, /mirror/],
])(
  'a rule stops before the download only if it would break a network (%j, encrypted: %s)',
  async (versions, encrypted, error) => {
    const { run, server, tools } = await setUp({ isRule: true, failsDownload: true })
    const packages = [{ name: 'docker-ce', version: '5:29.8.0-1~debian.12', security: false }]
    const pending = await server.inspect('root', signal)
    vi.spyOn(server, 'inspect').mockResolvedValue(pending && { ...pending, packages })
    vi.spyOn(tools, 'clusterState').mockResolvedValue(
      sampleState({
        nodes: versions.map((engineVersion, index) => sampleNode({ id: `n${index}`, engineVersion })),
        networks: [sampleNetwork({ id: 'net', encrypted })],
        services: [sampleService({ networks: ['net'] })],
      }),
    )
    await expect(run()).rejects.toThrow(error)
  },
)
