import { setTimeout as wait } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { each } from './several.ts'

it('starts no more items after an error, and waits for running items before it rejects', async () => {
  const begun: number[] = []
  const ended: number[] = []
  const trying = each([1, 2, 3, 4], 2, async (item) => {
    begun.push(item)
    if (item === 1) throw new Error('first')
    await wait(20)
    ended.push(item)
    throw new Error('second')
  })
  await expect(trying).rejects.toThrow('first')
  expect([begun, ended]).toEqual([[1, 2], [2]])
})
