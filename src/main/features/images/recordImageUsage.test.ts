import { expect, it, vi } from 'vitest'
import { sampleInfo, sampleService, sampleState } from '#testing/state/samples.ts'
import { recordImageUsage } from './recordImageUsage.ts'

it('records the images of running services even if their tasks were not loaded', () => {
  vi.useFakeTimers()
  const services = [
    sampleService({ name: 'web', image: 'web:1', running: 2 }),
    sampleService({ name: 'old', image: 'old:1', running: 0 }),
  ]
  const state = { ...sampleState({ services }), info: sampleInfo, partial: true }
  const see = vi.fn()
  const clusters = { all: () => [{ id: 'large' }], snapshot: () => state }
  const stop = recordImageUsage({ clusters, uses: { record: see }, log: () => {} })
  vi.advanceTimersToNextTimer()
  stop()
  vi.useRealTimers()
  expect(see.mock.calls).toMatchObject([['s1', [{ service: 'web', image: 'web:1' }]]])
})
