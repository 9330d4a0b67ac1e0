import { expect, it } from 'vitest'
import { RepeatedAnswer } from './repeatedAnswer.ts'

/** Feeds a response to the comparer in three-byte chunks. */
function readAfter(before: string, answer: string): { read: string; isSame: boolean; whole: string } {
  const repeated = new RepeatedAnswer(Buffer.from(before))
  const read: Buffer[] = []
  for (let at = 0; at < answer.length; at += 3)
    read.push(...repeated.add(Buffer.from(answer.slice(at, at + 3))))
  read.push(...repeated.end())
  return { read: Buffer.concat(read).toString(), isSame: repeated.isSame, whole: repeated.whole.toString() }
}

it.each([
  ['the first', '', '[1,2,3]'],
  ['a different', '[1,2,3]', '[1,2,4]'],
  ['a longer', '[1,2,3]', '[1,2,3]\n[4]'],
  ['a shorter', '[1,2,3]\n[4]', '[1,2,3]\n['],
])('%s response is read in full', (_, before, answer) => {
  expect(readAfter(before, answer)).toEqual({ read: answer, isSame: false, whole: answer })
})

it('an identical response is skipped', () => {
  expect(readAfter('[1,2,3]', '[1,2,3]')).toEqual({ read: '', isSame: true, whole: '[1,2,3]' })
})
