import { expect, test } from 'vitest'
import { mergeOperations } from './mergeOperations.ts'
import { operation } from '#testing/renderer/apiFixtures.ts'

const a = operation({ id: 'a', startedAt: '2026-01-01T10:00:00.000Z' })
const b = operation({ id: 'b', startedAt: '2026-01-01T11:00:00.000Z' })

test('sorts operations newest first and replaces them by ID', () => {
  const known = mergeOperations([], { reset: true, operations: [a, b], removed: [] })
  expect(known.map((each) => each.id)).toEqual(['b', 'a'])
  const moved = { ...a, detail: '1 of 2' }
  expect(mergeOperations(known, { reset: false, operations: [moved], removed: [] })[1]?.detail).toBe('1 of 2')
})

test('a reset replaces the list, and a removal drops only that operation', () => {
  expect(mergeOperations([a], { reset: true, operations: [b], removed: [] })).toEqual([b])
  expect(mergeOperations([a, b], { reset: false, operations: [], removed: ['a'] })).toEqual([b])
})
