import { expect, it } from 'vitest'
import { RepeatedAnswer } from './repeatedAnswer.ts'

/** What is read of an answer after another one, in pieces of three bytes. */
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
  ['another', '[1,2,3]', '[1,2,4]'],
  ['a longer one', '[1,2,3]', '[1,2,3]\n[4]'],
  ['one that ends earlier', '[1,2,3]\n[4]', '[1,2,3]\n['],
])('%s answer is read whole', (_, before, answer) => {
  expect(readAfter(before, answer)).toEqual({ read: answer, isSame: false, whole: answer })
})

it('the same answer is not read again', () => {
  expect(readAfter('[1,2,3]', '[1,2,3]')).toEqual({ read: '', isSame: true, whole: '[1,2,3]' })
})
