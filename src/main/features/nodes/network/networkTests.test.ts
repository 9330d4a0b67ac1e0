import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { BrokenWay, NetworkTest } from '../../../../shared/model/networkTest.ts'
import { emptyClusterState, type ClusterState } from '../../../core/state/clusterState.ts'
import { clusterHealth } from '../../../core/state/health/health.ts'
import {
  connected as link,
  sampleNode,
  sampleService,
  sampleTask,
} from '../../../../testing/state/samples.ts'
import { passingDatabase } from '../../../core/store/database.ts'
import { networkBook, type NetworkBook } from './networkBook.ts'
import { NetworkTests } from './networkTests.ts'

const minute = 60_000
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
const broken = (from: string, to: string, tests = 2): BrokenWay => ({
  from,
  to,
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 50,
  arrived: 0,
  latencyMs: null,
  reason: `A rule of iptables on ${to} drops UDP 4789. 50 packets were sent.`,
  rule: '-A INPUT -j DROP',
  holder: '',
  place: to,
  remedies: [],
  tests,
  since: new Date(0).toISOString(),
})
const testOf = (ways: BrokenWay[]): NetworkTest => ({
  at: new Date().toISOString(),
  tookMs: 1,
  probes: 1,
  nodes: [],
  ways: {},
  latencies: [],
  broken: ways,
})

describe('scheduled network tests', () => {
  let book: NetworkBook
  let state: ClusterState
  let isOurs: boolean
  let judged: readonly BrokenWay[]
  let asked: number
  let stop: () => void
  beforeEach(() => {
    vi.useFakeTimers()
    const database = passingDatabase()
    database.exec("INSERT INTO connections VALUES ('c1', 'prod', 0, '{}', '', 0)")
    book = networkBook(database)
    state = connected
    isOurs = true
    judged = []
    asked = 0
    const tests = new NetworkTests({
      book,
      picture: () => state,
      nodeLinks: {
        hostUnlessRefused: async (_, nodeId) => {
          if (nodeId === 'n1') asked += 1
          throw new Error('no link')
        },
      },
      judge: (_, ways) => (judged = ways),
      log: () => {},
    })
    stop = tests.start(
      () => ['c1'],
      () => (isOurs ? ['c1'] : []),
    )
  })
  afterEach(() => {
    stop()
    vi.useRealTimers()
  })
  const testsWithin = async (ms: number): Promise<number> => {
    const before = asked
    await vi.advanceTimersByTimeAsync(ms)
    return asked - before
  }

  it('run soon after startup, then every 10 min or at the configured interval, unless disabled', async () => {
    expect(await testsWithin(minute)).toBe(1)
    expect(await testsWithin(30 * minute)).toBe(3)
    book.setInterval('c1', 1)
    expect(await testsWithin(10 * minute)).toBeGreaterThanOrEqual(9)
    book.setInterval('c1', 0)
    expect(await testsWithin(60 * minute)).toBe(0)
  })

  it('run in only one process, and soon after Docker is upgraded on a node', async () => {
    await testsWithin(minute)
    state = { ...connected, nodes: nodesOf('29.0.0') }
    expect(await testsWithin(minute)).toBe(1)
    isOurs = false
    expect(await testsWithin(60 * minute)).toBe(0)
  })

  it('are repeated soon after a failure, which is reported the second time', async () => {
    await testsWithin(minute)
    book.addTest('c1', testOf([broken('n1', 'n2', 1)]))
    expect(await testsWithin(10_000)).toBe(0)
    expect(judged).toEqual([])
    expect(await testsWithin(30_000)).toBe(1)
    // Simulate a result stored by another process.
    isOurs = false
    book.addTest('c1', testOf([broken('n1', 'n2')]))
    await testsWithin(10_000)
    expect(judged).toMatchObject([{ from: 'n1', to: 'n2' }])
    book.addTest('c1', testOf([]))
    await testsWithin(10_000)
    expect(judged).toEqual([])
  })

  it('are merged in the history if consecutive results are equal', () => {
    book.addTest('c1', testOf([]))
    book.addTest('c1', testOf([broken('n1', 'n2', 1)]))
    book.addTest('c1', testOf([broken('n1', 'n2', 2)]))
    expect(book.earlier('c1')).toMatchObject([
      { tests: 2, broken: [{ from: 'n1' }] },
      { tests: 1, broken: [] },
    ])
  })
})

describe('lost packets', () => {
  const textsOf = (ways: BrokenWay[], more: Partial<ClusterState> = {}): (string | null)[] =>
    clusterHealth({ ...connected, ...more, brokenWays: ways }).reasons.flatMap(({ kind, text, because }) =>
      kind === 'networkBroken' ? [text, because] : [],
    )

  it('produce one finding per node that cannot receive or send', () => {
    expect(textsOf([broken('n1', 'n3'), broken('n2', 'n3')])[0]).toBe(
      'n3 gets nothing from n1 and n2 on UDP 4789',
    )
    expect(textsOf([broken('n1', 'n2'), broken('n1', 'n3')])[0]).toBe(
      'n1 does not reach n2 and n3 on UDP 4789',
    )
  })

  it('are reported with the affected services, unless the node is down', () => {
    const service = (id: string, network: string) =>
      [id, sampleService({ id, name: id, networks: [network] })] as const
    const task = (serviceId: string, nodeId: string) =>
      [serviceId, sampleTask({ id: serviceId, serviceId, nodeId, phase: 'running' })] as const
    const more = {
      services: new Map([service('web', 'shop'), service('api', 'shop'), service('mail', 'other')]),
      tasks: new Map([task('web', 'n1'), task('api', 'n3'), task('mail', 'n3')]),
    }
    expect(textsOf([broken('n1', 'n3')], more)[1]).toBe(
      'A rule of iptables on n3 drops UDP 4789; this breaks web, api',
    )
    const down = new Map(
      [...nodesOf()].map(([id, node]) => [id, id === 'n3' ? { ...node, state: 'down' as const } : node]),
    )
    expect(textsOf([broken('n1', 'n3')], { nodes: down })).toEqual([])
  })
})
