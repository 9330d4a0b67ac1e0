// What a rule by load would have done.
import { expect, it } from 'vitest'
import { previewLoad } from './previewLoad.ts'

const minute = 60_000
const rule = { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 9 } as const
const past = (values: (number | null)[]) => ({
  times: values.map((_, at) => at * minute),
  cpu: [{ name: '', values }],
  memory: [],
})

it('tells the load in replicas, and those that it would have run', () => {
  const { needed, replicas } = previewLoad(rule, past([9, 50, 50, null, 200, 200]), 100, minute)
  expect(needed).toEqual([1, 1, null, 4, 4])
  expect(replicas).toEqual([1, 1, 1, 4, 4])
})

it('draws a long past with the highest of the points between', () => {
  const values = Array.from({ length: 1200 }, (_, at) => (at === 601 ? 200 : 50))
  const { times, needed } = previewLoad(rule, past(values), 100, 0)
  expect(times).toHaveLength(300)
  expect(Math.max(...needed.map(Number))).toBe(4)
})

it('knows nothing before a task was measured', () => {
  expect(previewLoad(rule, past([50]), null, 0).needed).toEqual([null])
})
