import { expect, test } from 'vitest'
import { mergeComments } from './mergeEntries.ts'

const block = (words: string) => words.replaceAll(/(\S+) ?/g, '# $1\n')

test.each([
  ['a b c', 'A b c', 'a b C', 'A b C'],
  ['a b c', 'a b C', 'A b c', 'A b C'],
  ['a b', 'a B', 'A b', 'A B'],
  ['a b', 'A b', 'a B', 'A B'],
  ['a - b - c', 'a - B - c', 'a - b - c d', 'a - B - c d'],
  ['a b c', 'a c', 'a b x c', 'a x c'],
])('merges the comments %s with %s and %s in order', (base, ours, theirs, merged) => {
  expect(mergeComments(block(base), block(ours), block(theirs))).toBe(block(merged))
})
