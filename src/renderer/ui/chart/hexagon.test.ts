import { describe, expect, it } from 'vitest'
import { layoutHoneycomb } from './hexagon.ts'

describe('layoutHoneycomb', () => {
  const rowsOf = (count: number, available: number) => {
    const ys = layoutHoneycomb(count, 9.2, available).centers.map((center) => center.y)
    return [...new Set(ys)].map((y) => ys.filter((each) => each === y).length)
  }

  it('keeps one row while it fits', () => expect(rowsOf(7, 200)).toEqual([7]))
  it('balances 13 cells into rows of 7 and 6', () => expect(rowsOf(13, 200)).toEqual([7, 6]))
  it('stays within the width it is given', () => {
    expect(layoutHoneycomb(60, 7.1, 300).width).toBeLessThanOrEqual(300)
  })
  it('uses one column if nothing else fits', () => expect(rowsOf(3, 10)).toEqual([1, 1, 1]))
  it('has no cells for a count of zero', () => expect(layoutHoneycomb(0, 9.2, 100).centers).toEqual([]))
})
