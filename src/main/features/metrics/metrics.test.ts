import { expect, it, vi } from 'vitest'
import { Metrics, type MetricsDeps } from './metrics.ts'

function unused(): never {
  throw new Error('The test does not expect this call.')
}

it('keeps the problems of a cluster that waits for its turn', () => {
  const setPressures = vi.fn<MetricsDeps['setPressures']>()
  const metrics = new Metrics({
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
    setPressures,
  })
  metrics.record(new Set(['waiting', 'disconnected']))
  metrics.record(new Set(), new Set(['waiting']))
  expect(setPressures.mock.calls).toEqual([['disconnected', []]])
})
