import { setTimeout as wait } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { forEachConcurrent } from './forEachConcurrent.ts'

it('starts no more items after an error, and waits for running items before it rejects', async () => {
  const started: number[] = []
  const finished: number[] = []
  const result = forEachConcurrent([1, 2, 3, 4], 2, async (item) => {
    started.push(item)
    if (item === 1) throw new Error('first')
    await wait(20)
    finished.push(item)
    throw new Error('second')
  })
  await expect(result).rejects.toThrow('first')
  expect([started, finished]).toEqual([[1, 2], [2]])
})
