import { expect, it, vi } from 'vitest'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { Metrics, type MetricsDeps } from './metrics.ts'

function unused(): never {
  throw new Error('The test does not expect this call.')
}

const unusedDeps: MetricsDeps = {
  engine: unused,
  waitForState: unused,
  measurePrune: unused,
  followNode: unused,
  nodeConnections: { host: unused },
  audit: { list: unused },
  activity: { list: unused, exitsSince: unused },
  history: { add: unused, read: unused, forget: unused, setWrites: unused, close: unused },
  currentState: () => null,
  lastState: () => null,
  setPressures: unused,
}

it('keeps the problems of a cluster that waits for its turn', () => {
  const setPressures = vi.fn<MetricsDeps['setPressures']>()
  const metrics = new Metrics({
    ...unusedDeps,
    setPressures,
  })
  metrics.record(new Set(['waiting', 'disconnected']))
  metrics.record(new Set(), new Set(['waiting']))
  expect(setPressures.mock.calls).toEqual([['disconnected', []]])
})

it('reads the history without a connection, unless only Docker could name the subject', async () => {
  const metrics = new Metrics({
    ...unusedDeps,
    waitForState: () => Promise.reject(new Error('unreachable')),
    lastState: () => emptyClusterState({ state: 'idle' }),
    audit: { list: () => [] },
    activity: { list: () => [], exitsSince: unused },
    history: { ...unusedDeps.history, read: async () => ({ times: [1], lines: [] }) },
  })
  const read = (kind: 'cluster' | 'service') =>
    metrics.history('c1', { kind, id: 'web' }, '1h', AbortSignal.timeout(1000))
  expect((await read('cluster')).times).toEqual([1])
  await expect(read('service')).rejects.toThrow('unreachable')
})
