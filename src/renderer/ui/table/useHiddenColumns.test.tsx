import { act, renderHook } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import type { Column } from './column.ts'
import { useHiddenColumns } from './useHiddenColumns.ts'

const column = (id: string, hidden = false): Column<string> => ({
  id,
  label: id,
  width: 80,
  hidden,
  cell: () => id,
})
const hiddenOf = (columns: readonly Column<string>[]) =>
  renderHook(() => useHiddenColumns('fruits', columns)).result

afterEach(() => localStorage.clear())

it('restores the user’s choices and uses the defaults for new columns', () => {
  const hidden = hiddenOf([column('name'), column('colour'), column('weight', true)])
  act(() => hidden.current[1]('colour'))
  act(() => hidden.current[1]('weight'))
  const later = [
    column('name'),
    column('colour'),
    column('weight', true),
    column('price', true),
    column('age'),
  ]
  expect([...hiddenOf(later).current[0]]).toEqual(['colour', 'price'])
})

it('migrates the format of earlier releases', () => {
  localStorage.setItem('swarmdeck.columns.fruits', '["colour"]')
  const now = [column('name'), column('colour'), column('weight', true)]
  expect([...hiddenOf(now).current[0]]).toEqual(['colour'])
  expect([...hiddenOf([...now, column('price', true)]).current[0]]).toEqual(['colour', 'price'])
})
