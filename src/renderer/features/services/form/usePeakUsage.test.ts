import { expect, it } from 'vitest'
import { formatPeak } from './usePeakUsage.ts'

it('reports the peak of a single task over the recorded period', () => {
  const minute = 60_000
  const history = {
    times: [0, minute, 2 * minute, 3 * minute],
    cpu: [],
    memory: [
      { name: '', values: [null, 9, 9, 9] },
      { name: 'web.1', values: [null, 4, 5, null] },
      { name: 'web.2', values: [null, 5, 4, 6] },
    ],
  }
  expect(formatPeak(history, 'memory', String)).toBe('peak 6 in the last 2 min')
  expect(formatPeak(history, 'cpu', String)).toBeUndefined()
})
