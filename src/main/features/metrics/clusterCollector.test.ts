import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { ClusterCollector, type MetricsSnapshot } from './clusterCollector.ts'
import type { HostCounters, Reading } from './counters.ts'
import type { Reader } from './nodeMetricsReader.ts'
import { selectClusters, MAX_BACKGROUND_NODES, recordInBackground } from './recordInBackground.ts'

const machine: HostCounters = {
  cpu: null,
  perCore: [],
  cores: 2,
  load: null,
  memoryUsed: 1000,
  memoryTotal: 2000,
  swapUsed: null,
  swapTotal: null,
  diskUsed: null,
  diskTotal: null,
  networkReceived: null,
  networkSent: null,
  pressure: null,
  uptimeSeconds: null,
}
const initialState = sampleState({
  nodes: [sampleNode({ id: 'n1' }), sampleNode({ id: 'n2' })],
  services: [sampleService({ name: 'web', desired: 2 })],
  tasks: [
    sampleTask({ id: 't1', nodeId: 'n1', serviceId: 'web', containerId: 'c1', slot: 1 }),
    sampleTask({ id: 't2', nodeId: 'n2', serviceId: 'web', containerId: 'c2', slot: 2 }),
  ],
})

let current = initialState
let reads: string[] = []
let closed: string[] = []
/** Nodes that cannot be reached. */
let unreachableNodes = new Set<string>()
let collector: ClusterCollector

/** A fake reader whose containers each use half a core and no memory. */
const readerOf = (nodeId: string): Reader => ({
  read: async (containers): Promise<Reading> => {
    if (unreachableNodes.has(nodeId)) throw new AppError('link.lost', 'The connection was lost.')
    reads.push(nodeId)
    const clock = performance.now() / 1000
    return {
      at: Date.now(),
      clock,
      machine,
      tasks: containers.map(({ id: taskId, serviceId }) => ({
        taskId,
        serviceId,
        clock,
        cpuSeconds: clock / 2,
        throttled: null,
        memoryUsed: 0,
        memoryLimit: null,
        oomKills: null,
        diskRead: null,
        diskWritten: null,
        networkReceived: null,
        networkSent: null,
      })),
      partialError: null,
    }
  },
  close: () => void closed.push(nodeId),
})

beforeEach(() => {
  vi.useFakeTimers()
  current = initialState
  reads = []
  closed = []
  unreachableNodes = new Set()
  collector = new ClusterCollector({
    connect: async () => {},
    clusterState: () => current,
    open: async (nodeId) => {
      if (unreachableNodes.has(nodeId)) throw new AppError('ssh.unreachable', 'No route to host.')
      return readerOf(nodeId)
    },
    onRound: () => {},
    onStop: () => {},
  })
})
afterEach(() => {
  collector.close()
  vi.useRealTimers()
})

async function watchFor(ms: number): Promise<MetricsSnapshot[]> {
  const stop = new AbortController()
  const seen: MetricsSnapshot[] = []
  const watching = (async () => {
    for await (const metrics of collector.watch(stop.signal)) seen.push(metrics)
  })()
  await vi.advanceTimersByTimeAsync(ms)
  stop.abort()
  await watching
  return seen
}

describe('a cluster', () => {
  it('is polled every 5 s while watched, and its readers are closed soon afterward', async () => {
    const seen = await watchFor(21_500)
    expect(seen.at(-1)?.services).toMatchObject([{ serviceId: 'web', measured: 2, running: 2 }])
    expect(seen.at(-1)?.services[0]?.cpuPercent).toBeCloseTo(100)
    // Each node is read immediately, again after one second to compute rates, and then every 5 s.
    expect(reads).toHaveLength(2 * 6)
    await vi.advanceTimersByTimeAsync(20_000)
    expect(closed).toEqual([])
    await vi.advanceTimersByTimeAsync(15_000)
    expect(closed.sort()).toEqual(['n1', 'n2'])
    const before = reads.length
    await vi.advanceTimersByTimeAsync(120_000)
    expect(reads).toHaveLength(before)
  })

  it('is polled once a minute for the history, and serves a new watcher immediately', async () => {
    collector.record(true)
    await vi.advanceTimersByTimeAsync(5 * 60_000 + 5_000)
    expect(reads).toHaveLength(2 * 7)
    const [first] = await watchFor(100)
    expect(first?.services[0]?.cpuPercent).toBeCloseTo(100)
    collector.record(false)
    expect(closed).toHaveLength(2)
  })

  it('is polled in batches and less often if it is large, however many pages are opened', async () => {
    const nodes = Array.from({ length: 1000 }, (_, at) => sampleNode({ id: `n${at}` }))
    current = sampleState({ nodes })
    await watchFor(50)
    expect(reads).toHaveLength(20)
    expect(await watchFor(1500)).not.toEqual([])
    expect((await watchFor(12_000)).at(-1)).toMatchObject({ paceMs: 20_000, nodes: { length: 1000 } })
    reads = []
    for (let page = 0; page < 3; page++) await watchFor(1000)
    expect(reads).toEqual([])
    await watchFor(15_000)
    expect(reads).toHaveLength(1000)
  })

  it('has no metrics for a down node', async () => {
    await watchFor(7000)
    current = sampleState({ nodes: [sampleNode({ id: 'n1' }), sampleNode({ id: 'n2', state: 'down' })] })
    expect((await watchFor(7000)).at(-1)?.nodes.map(({ nodeId }) => nodeId)).toEqual(['n1'])
  })

  it('keeps the last metrics of an unreachable node, reports the error, and reconnects', async () => {
    await watchFor(7000)
    unreachableNodes.add('n2')
    const seen = await watchFor(12_000)
    const last = seen.at(-1)
    expect(last?.missing).toMatchObject([{ nodeId: 'n2', error: { code: 'ssh.unreachable' } }])
    const at = (nodeId: string): string => last?.nodes.find((node) => node.nodeId === nodeId)?.at ?? ''
    expect(at('n2') < at('n1')).toBe(true)
    expect(last?.services).toMatchObject([{ measured: 1, running: 2 }])
    unreachableNodes.clear()
    expect((await watchFor(30_000)).at(-1)).toMatchObject({ missing: [], services: [{ measured: 2 }] })
  })
})

describe('background collection', () => {
  it('picks clusters by priority, up to a limit on the total number of nodes', () => {
    const sizes = new Map([
      ['a', MAX_BACKGROUND_NODES - 10],
      ['b', 20],
      ['c', 10],
      ['d', 1],
    ])
    expect([...selectClusters(['a', 'b', 'c', 'd'], (id) => sizes.get(id) ?? 0)]).toEqual(['a', 'c'])
    expect([...selectClusters(['big', 'd'], (id) => sizes.get(id) ?? 500)]).toEqual(['big'])
  })

  it('skips unreachable clusters, and measures the clusters beyond the limit in turn', async () => {
    const recorded: string[] = []
    const down = new Set('a')
    const stop = recordInBackground({
      metrics: { record: (ids) => void recorded.push([...ids].join('')) },
      history: { setWrites: () => {} },
      candidates: () => 'abcdef'.split('').map((id) => ({ id, nodeCount: 30, isReachable: !down.has(id) })),
      lease: { held: true, error: null, holder: () => null, onChange: () => () => {}, close: () => {} },
      log: () => {},
    })
    await vi.advanceTimersByTimeAsync(20 * 60_000)
    expect(recorded).toEqual(['bcde', 'bcf'].flatMap((ids) => Array<string>(10).fill(ids)))
    down.add('b')
    await vi.advanceTimersByTimeAsync(60_000)
    expect(recorded.at(-1)).toBe('cdefb')
    stop()
  })

  it('records only if this process holds the lease for background work', async () => {
    const recorded: string[][] = []
    const written: boolean[] = []
    let notify = (): void => {}
    const lease = {
      held: false,
      holder: () => null,
      error: null,
      onChange: (listener: () => void) => {
        notify = listener
        return () => {}
      },
      close: () => {},
    }
    const stop = recordInBackground({
      metrics: { record: (ids) => void recorded.push([...ids]) },
      history: { setWrites: (writes) => void written.push(writes) },
      candidates: () => [{ id: 'c1', nodeCount: 1, isReachable: true }],
      lease,
      log: () => {},
    })
    await vi.advanceTimersByTimeAsync(60_000)
    expect(recorded.every((ids) => ids.length === 0)).toBe(true)
    lease.held = true
    notify()
    await vi.advanceTimersByTimeAsync(60_000)
    expect(recorded.at(-1)).toEqual(['c1'])
    lease.held = false
    notify()
    expect(recorded.at(-1)).toEqual([])
    expect(written).toEqual([false, true, false])
    stop()
  })
})
