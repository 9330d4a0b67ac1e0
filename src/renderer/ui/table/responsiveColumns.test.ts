import { describe, expect, it } from 'vitest'
import { findColumnsThatFit, applyWideVariants } from './responsiveColumns.ts'

const columns = [
  { id: 'name', width: 200 },
  { id: 'mode', width: 100, priority: 3 },
  { id: 'ports', width: 100, priority: 2 },
  { id: 'stack', width: 100, priority: 2 },
]
const fitting = (available: number) => [...findColumnsThatFit(columns, available)]

describe('findColumnsThatFit', () => {
  it('keeps all columns if they fit or the width is unknown', () => {
    expect(fitting(500)).toHaveLength(4)
    expect(fitting(0)).toHaveLength(4)
  })
  it('drops the highest priority number first, from right to left', () => {
    expect(fitting(400)).toEqual(['name', 'ports', 'stack'])
    expect(fitting(300)).toEqual(['name', 'ports'])
  })
  it('never drops a column without a priority', () => expect(fitting(50)).toEqual(['name']))
})

describe('applyWideVariants', () => {
  const cell = () => null
  const cpu = { id: 'cpu', label: 'CPU', width: 100, cell, wide: { label: 'CPU, 15 min', width: 160, cell } }
  const name = { id: 'name', label: 'Name', width: 200, cell }
  const labels = (available: number) =>
    applyWideVariants([name, cpu], available).map((column) => column.label)
  it('uses the wide variants only if all columns fit', () => {
    expect(labels(360)).toEqual(['Name', 'CPU, 15 min'])
    expect(labels(359)).toEqual(['Name', 'CPU'])
  })
})
