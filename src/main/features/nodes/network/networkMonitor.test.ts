import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { BrokenRoute, NetworkTest } from '#shared/model/setup/networkTest.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { meshResult, overlayTestWith } from '#testing/shared/meshSamples.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { connected as link, sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createNetworkTestStore, type NetworkTestStore } from './networkTestStore.ts'
import { NetworkMonitor } from './networkMonitor.ts'

const MINUTE_MS = 60_000
const nodesOf = (engineVersion = '28.5.2') =>
  new Map(
    ['n1', 'n2', 'n3'].map((id) => [
      id,
      sampleNode({ id, hostname: id, state: 'ready', address: '127.0.0.1', engineVersion }),
    ]),
  )
const connected: ClusterState = {
  ...emptyClusterState(link),
  synced: true,
  nodes: nodesOf(),
}
const broken = (from: string, to: string, tests = 2): BrokenRoute => ({
  from,
  to,
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 50,
  arrived: 0,
  latencyMs: null,
  reason: `An iptables rule on ${to} drops UDP 4789. 50 packets were sent.`,
  rule: '-A INPUT -j DROP',
  holder: '',
  place: to,
  remedies: [],
  tests,
  since: new Date(0).toISOString(),
})
const testOf = (routes: BrokenRoute[]): NetworkTest => ({
  at: new Date().toISOString(),
  tookMs: 1,
  probes: 1,
  nodes: [],
  ways: {},
  latencies: [],
  broken: routes,
})

describe('scheduled network tests', () => {
  let store: NetworkTestStore
  let state: ClusterState
  let isScheduled: boolean
  let reported: readonly BrokenRoute[]
  let testCount: number
  let stop: () => void
  beforeEach(() => {
    vi.useFakeTimers()
    const database = openMemoryDatabase()
    database.exec("INSERT INTO connections VALUES ('c1', 'prod', 0, '{}', '', 0)")
    store = createNetworkTestStore(database)
    state = connected
    isScheduled = true
    reported = []
    testCount = 0
    const tests = new NetworkMonitor({
      store,
      getState: () => state,
      nodeConnections: {
        host: async (_, nodeId) => {
          if (nodeId === 'n1') testCount += 1
          throw new Error('no link')
        },
      },
      reportBrokenRoutes: (_, routes) => (reported = routes),
      log: () => {},
    })
    stop = tests.start(
      () => ['c1'],
      () => (isScheduled ? ['c1'] : []),
    )
  })
  afterEach(() => {
    stop()
    vi.useRealTimers()
  })
  const countTestsWithin = async (ms: number): Promise<number> => {
    const before = testCount
    await vi.advanceTimersByTimeAsync(ms)
    return testCount - before
  }

  it('run soon after startup, then every 10 min or at the configured interval, unless disabled', async () => {
    expect(await countTestsWithin(MINUTE_MS)).toBe(1)
    expect(await countTestsWithin(30 * MINUTE_MS)).toBe(3)
    store.setInterval('c1', 1)
    expect(await countTestsWithin(10 * MINUTE_MS)).toBeGreaterThanOrEqual(9)
    store.setInterval('c1', 0)
    expect(await countTestsWithin(60 * MINUTE_MS)).toBe(0)
  })

  it('run in only one process, and soon after Docker is upgraded on a node', async () => {
    await countTestsWithin(MINUTE_MS)
    state = { ...connected, nodes: nodesOf('29.0.0') }
    expect(await countTestsWithin(MINUTE_MS)).toBe(1)
    isScheduled = false
    expect(await countTestsWithin(60 * MINUTE_MS)).toBe(0)
  })

  it('are repeated soon after a failure, and report the failure only if it occurs again', async () => {
    await countTestsWithin(MINUTE_MS)
    store.addTest('c1', testOf([broken('n1', 'n2', 1)]))
    expect(await countTestsWithin(10_000)).toBe(0)
    expect(reported).toEqual([])
    expect(await countTestsWithin(30_000)).toBe(1)
    // Simulate a result stored by another process.
    isScheduled = false
    store.addTest('c1', testOf([broken('n1', 'n2')]))
    await countTestsWithin(10_000)
    expect(reported).toMatchObject([{ from: 'n1', to: 'n2' }])
    store.addTest('c1', testOf([]))
    await countTestsWithin(10_000)
    expect(reported).toEqual([])
  })

  it('keep a routing mesh failure until a test covers its node', () => {
    const listCauses = () => store.get('c1').overlay?.mesh?.flatMap(({ cause }) => cause ?? [])
    store.addOverlay('c1', overlayTestWith(meshResult('n1', 'lxcModule'), meshResult('n2', 'unknown')))
    store.addOverlay('c1', overlayTestWith(meshResult('n1', 'untested')))
    expect(listCauses()).toEqual(['lxcModule', 'unknown'])
    store.addOverlay('c1', overlayTestWith(meshResult('n1', 'works'), meshResult('n2', 'works')))
    expect(listCauses()).toEqual([])
  })

  it('are not merged in the history after the swarm has grown', () => {
    store.addTest('c1', testOf([]))
    store.addTest('c1', { ...testOf([]), ways: { manage: 'oo' } })
    expect(store.earlier('c1').map(({ tests }) => tests)).toEqual([1, 1])
  })

  it('are merged in the history if consecutive results are equal', () => {
    store.addTest('c1', testOf([]))
    store.addTest('c1', testOf([broken('n1', 'n2', 1)]))
    store.addTest('c1', testOf([broken('n1', 'n2', 2)]))
    expect(store.earlier('c1')).toMatchObject([
      { tests: 2, broken: [{ from: 'n1' }] },
      { tests: 1, broken: [] },
    ])
  })
})

it('reports a broken routing mesh once per cause, unless no service needs it', () => {
  const failures = ['n1', 'n2', 'removed'].map((id) => meshResult(id, 'lxcForwarding'))
  const state = { ...connected, overlayTest: overlayTestWith(...failures, meshResult('n3', 'untested')) }
  const findProblems = (changes: Partial<ClusterState>) =>
    clusterHealth({ ...state, ...changes }).reasons.filter(({ kind }) => kind === 'meshMissing')
  expect(findProblems({})).toMatchObject([
    {
      text: 'virtual IPs and published ports do not work on n1, n2',
      remedy: expect.stringContaining('Proxmox'),
    },
  ])
  expect(findProblems({ services: new Map([['web', sampleService({ isDnsrr: true })]]) })).toEqual([])
  const services = new Map(
    (['ingress', 'host'] as const).map((mode) => [
      mode,
      sampleService({ name: mode, ports: [{ mode, protocol: 'tcp', published: 80, target: 80 }] }),
    ]),
  )
  expect(findProblems({ services })).toMatchObject([{ services: ['ingress'] }])
})

describe('lost packets', () => {
  const textsOf = (routes: BrokenRoute[], overrides: Partial<ClusterState> = {}): (string | null)[] =>
    clusterHealth({ ...connected, ...overrides, brokenRoutes: routes }).reasons.flatMap(
      ({ kind, text, because }) => (kind === 'networkBroken' ? [text, because] : []),
    )

  it('produce one health warning per node that cannot receive or send', () => {
    expect(textsOf([broken('n1', 'n3'), broken('n2', 'n3')])[0]).toBe(
      'n3 gets no packets from n1 and n2 on UDP 4789',
    )
    expect(textsOf([broken('n1', 'n2'), broken('n1', 'n3')])[0]).toBe('n1 cannot reach n2 and n3 on UDP 4789')
  })

  it('are reported with the affected services, unless the node is down', () => {
    const service = (id: string, network: string) =>
      [id, sampleService({ id, name: id, networks: [network] })] as const
    const task = (serviceId: string, nodeId: string) =>
      [serviceId, sampleTask({ id: serviceId, serviceId, nodeId, phase: 'running' })] as const
    const overrides = {
      services: new Map([service('web', 'shop'), service('api', 'shop'), service('mail', 'other')]),
      tasks: new Map([task('web', 'n1'), task('api', 'n3'), task('mail', 'n3')]),
    }
    expect(textsOf([broken('n1', 'n3')], overrides)[1]).toBe(
      'An iptables rule on n3 drops UDP 4789; this breaks web, api',
    )
    const down = new Map(
      [...nodesOf()].map(([id, node]) => [id, id === 'n3' ? { ...node, state: 'down' as const } : node]),
    )
    expect(textsOf([broken('n1', 'n3')], { nodes: down })).toEqual([])
  })
})
