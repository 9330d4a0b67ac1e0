import { expect, it } from 'vitest'
import { columnWidths, gridTracks, getPreferredWidths, tableLayout } from './columnWidths.ts'

const name = { width: 100, characters: (text: string) => text.length }
const mode = { width: 50 }
const reason = { width: 80, grow: true }

it('prefers the width of the longest text, up to a limit', () => {
  expect(getPreferredWidths([name, mode], ['web', 'a-service-with-a-name'])).toEqual([170, 50])
  expect(getPreferredWidths([name], ['x'.repeat(500)])).toEqual([480])
})

it('grows columns toward their preferred width as space allows', () => {
  expect(columnWidths([name, mode], [200, 50], 150)).toEqual({ widths: [100, 50], left: 0 })
  expect(columnWidths([name, mode], [200, 50], 200)).toEqual({ widths: [150, 50], left: 0 })
  expect(columnWidths([name, mode], [200, 50], 1000)).toEqual({ widths: [224, 74], left: 702 })
})

it('gives the remaining width to a flexible column', () =>
  expect(columnWidths([name, reason], [200, 80], 1000)).toEqual({ widths: [200, 800], left: 0 }))

it('puts the empty filler column last, or just before the menu column', () => {
  const layout = { shown: [], widths: [200, 60], left: 300 }
  expect(gridTracks(layout, 38, false)).toBe('38px minmax(0px, 1fr) 68px 300px')
  expect(gridTracks(layout, null, true)).toBe('minmax(8px, 1fr) 300px 68px')
})

it('hides an optional column for a long name, but does not overflow the table', () => {
  const common = { label: '', cell: () => null }
  const columns = [
    { ...common, ...name, id: 'name', hideable: false },
    { ...common, ...mode, id: 'mode', priority: 1 },
  ]
  expect(tableLayout(columns, [200, 50], 200).widths).toEqual([200])
  expect(tableLayout(columns, [200, 50], 160).widths).toEqual([160])
})
