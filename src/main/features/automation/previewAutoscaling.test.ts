import { expect, it } from 'vitest'
import { previewLoad } from './previewAutoscaling.ts'

const MINUTE_MS = 60_000
const rule = { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 9 } as const
const history = (values: (number | null)[]) => ({
  times: values.map((_, at) => at * MINUTE_MS),
  cpu: [{ name: '', values }],
  memory: [],
})

it('returns the replica count that the load needed, and the count that the rule would have set', () => {
  const { needed, replicas } = previewLoad(rule, history([9, 50, 50, null, 200, 200]), 100, MINUTE_MS)
  expect(needed).toEqual([1, 1, null, 4, 4])
  expect(replicas).toEqual([1, 1, 1, 4, 4])
})

it('keeps peaks when it downsamples a long history', () => {
  const values = Array.from({ length: 1200 }, (_, at) => (at === 601 ? 200 : 50))
  const { times, needed } = previewLoad(rule, history(values), 100, 0)
  expect(times).toHaveLength(300)
  expect(Math.max(...needed.map(Number))).toBe(4)
})

it('returns no load until a task has been measured', () => {
  expect(previewLoad(rule, history([50]), null, 0).needed).toEqual([null])
})
