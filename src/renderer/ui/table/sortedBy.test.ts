import { expect, it } from 'vitest'
import { sortedBy } from './sortedBy.ts'

it('sorts naturally and stably, with null values last', () => {
  const rows = ['node10', 'none', 'node2', 'Node2', 'node1'].map((text, at) => ({ text, at }))
  const value = ({ text }: { text: string }) => (text === 'none' ? null : text.toLowerCase())
  const order = (descending: boolean) => sortedBy(rows, value, descending).map(({ at }) => at)
  expect(order(false)).toEqual([4, 2, 3, 0, 1])
  expect(order(true)).toEqual([0, 2, 3, 4, 1])
})
