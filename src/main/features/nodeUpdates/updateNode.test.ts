import { beforeAll, expect, test, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import type { BrokenRoute, NetworkState } from '../../../shared/model/networkTest.ts'
import { toolsWith } from '../../../testing/actions/actionDepsFixture.ts'
import { rawNode } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'
import { fakeNodeHost, runSteps, startFakeSwarm } from '../../../testing/nodes/nodeActionFixture.ts'
import { nodeOf } from '../../../testing/services/swarmFixtures.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { nodeUpdateActions } from './actions.ts'
import { createDemoServer } from './demoPackageManager.ts'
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

async function setUp({
  runsSwarmdeck = false,
  isRule = false,
  availability = 'active',
  breaksNetwork = false,
  failsDownload = false,
  staysIncomplete = false,
}) {
  const worker = rawNode('node2')
  worker.Spec.Availability = availability
  const swarm = await startFakeSwarm({ nodes: [rawNode('node1', 'leader'), worker] })
  swarm.intercept = ({ path }) =>
    path === '/swarm' ? { body: { ID: 'swarm', Version: { Index: 1 }, Spec: {} } } : undefined
  const { host } = await fakeNodeHost(worker.ID, () => {})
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
    if (isBroken) vi.setSystemTime(Date.now() + 3_600_000)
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
      broken: isBroken ? [route] : [],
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
  const accepted = await nodeUpdateActions['node.update'].run(
    { kind: 'node.update', nodes: ['node2'] },
    { engine: swarm.engine, tools, signal },
  )
  return {
    run: (stopAt?: string) =>
      runSteps(swarm, accepted, ({ detail }, stop) => {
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

test('a drained node stays drained', async () => {
  const { run, read } = await setUp({ availability: 'drain' })
  expect(await run()).toMatchObject({ state: 'converged' })
  expect(await read()).toEqual({ availability: 'drain', updates: 0, reboot: false })
})

test('a node whose network breaks is not activated', async () => {
  const { run, read } = await setUp({ breaksNetwork: true })
  await expect(run()).rejects.toThrow('node1 cannot reach node2 on 4789/udp. node2 is drained')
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
