import { describe, expect, it } from 'vitest'
import { stableOrder } from './stableOrder.ts'

const order = (
  shown: readonly string[] | null,
  wanted: readonly string[],
  existing = [...(shown ?? []), ...wanted],
) => stableOrder(shown, wanted, new Set(existing))

describe('stableOrder', () => {
  it('uses the sorted order if it is not frozen', () => expect(order(null, ['b', 'a'])).toEqual(['b', 'a']))
  it('keeps rows in place and appends new rows', () => {
    expect(order(['a', 'b'], ['c', 'b', 'a'])).toEqual(['a', 'b', 'c'])
  })
  it('keeps a row that no longer passes the filter', () =>
    expect(order(['a', 'b'], ['b'])).toEqual(['a', 'b']))
  it('drops a deleted row', () => expect(order(['a', 'b'], ['b'], ['b'])).toEqual(['b']))
})
