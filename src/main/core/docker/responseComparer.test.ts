import { expect, it } from 'vitest'
import { ResponseComparer } from './responseComparer.ts'

/** Feeds a response to the comparer in three-byte chunks. */
function readAfter(previous: string, response: string): { read: string; isSame: boolean; body: string } {
  const comparer = new ResponseComparer(Buffer.from(previous))
  const read: Buffer[] = []
  for (let at = 0; at < response.length; at += 3)
    read.push(...comparer.add(Buffer.from(response.slice(at, at + 3))))
  read.push(...comparer.end())
  return { read: Buffer.concat(read).toString(), isSame: comparer.isSame, body: comparer.body.toString() }
}

it.each([
  ['the first', '', '[1,2,3]'],
  ['a different', '[1,2,3]', '[1,2,4]'],
  ['a longer', '[1,2,3]', '[1,2,3]\n[4]'],
  ['a shorter', '[1,2,3]\n[4]', '[1,2,3]\n['],
])('%s response is read in full', (_, previous, response) => {
  expect(readAfter(previous, response)).toEqual({ read: response, isSame: false, body: response })
})

it('an identical response is skipped', () => {
  expect(readAfter('[1,2,3]', '[1,2,3]')).toEqual({ read: '', isSame: true, body: '[1,2,3]' })
})
