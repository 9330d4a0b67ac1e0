import { expect, test } from 'vitest'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { mergeHistories } from './mergeHistories.ts'

/** `a2@5` is revision `a` with the number 2 and the time 5. A trailing `*` marks it as shared. */
const parse = (text: string) =>
  text.split(' ').map(([id = '', number, , at = '', mark]) => {
    const { revision, document } = revisionFixture(Number(number))
    return { revision: { ...revision, id, at }, document, isShared: mark === '*' }
  })

test.each([
  ['a gap in the numbers stays', 'a1@1*', 'b7@2 c8@3', 'a1 b7 c8'],
  ['a colleague’s clock is behind', 'a1@9*', 'b7@2 c8@1', 'a1 b7 c8'],
  ['a longer local history comes first', 'a5@1 b6@2', 'c1@3', 'a5 b6 c7'],
  ['a later local revision stays the newest', 'a1@5', 'b3@1', 'b3 a4'],
  ['two revisions took the same number', 'b4@2*', 'a4@1 b4@2', 'a4 b5'],
  ['the swarm has raised a number', 'a1@1* b2@2', 'c1@9 a2@1', 'c1 a2 b3'],
])('%s', (_, local, shared, expected) => {
  const merged = mergeHistories(parse(local), parse(shared))
  expect(merged.map(({ revision }) => revision.id + revision.number).join(' ')).toBe(expected)
  expect(mergeHistories(merged, parse(shared)).every((each) => merged.includes(each))).toBe(true)
})
