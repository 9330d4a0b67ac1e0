import { expect, test } from 'vitest'
import { createInputQueue } from './inputQueue.ts'

test('batches input that is typed while a chunk is in flight', async () => {
  const sent: string[] = []
  const resolvers: Array<() => void> = []
  const type = createInputQueue(
    (text) => {
      sent.push(text)
      return new Promise<void>((resolve) => resolvers.push(resolve))
    },
    () => {},
  )
  for (const key of 'list') type(key)
  expect(sent).toEqual(['l'])
  resolvers[0]?.()
  await Promise.resolve()
  await Promise.resolve()
  expect(sent).toEqual(['l', 'ist'])
})

test('discards pending input after a failure', async () => {
  const sent: string[] = []
  const failures: unknown[] = []
  const type = createInputQueue(
    async (text) => {
      sent.push(text)
      if (sent.length === 1) throw new Error('lost')
    },
    (error) => failures.push(error),
  )
  type('a')
  type('b')
  await new Promise((resolve) => setTimeout(resolve))
  type('c')
  expect([sent, failures.length]).toEqual([['a', 'c'], 1])
})
