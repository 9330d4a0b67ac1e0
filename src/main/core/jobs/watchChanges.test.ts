import { expect, test } from 'vitest'
import { pollChanges, watchChanges } from './watchChanges.ts'

test('yields immediately, coalesces changes, and stops on abort', async () => {
  const end = new AbortController()
  let change: (() => void) | undefined
  let unsubscribed = false
  const ticks = watchChanges((listener) => {
    change = listener
    return () => {
      unsubscribed = true
    }
  }, end.signal)
  expect((await ticks.next()).done).toBe(false)
  change?.()
  change?.()
  expect((await ticks.next()).done).toBe(false)
  const waiting = ticks.next()
  const state = await Promise.race([waiting, Promise.resolve('still waiting')])
  expect(state).toBe('still waiting')
  end.abort()
  expect((await waiting).done).toBe(true)
  expect(unsubscribed).toBe(true)
})

test('polls a value and yields it only when it differs', async () => {
  const stop = new AbortController()
  const counts = [1, 1, 2, 2, 1]
  const seen = []
  for await (const { count } of pollChanges(() => ({ count: counts.shift() }), 1, stop.signal)) {
    seen.push(count)
    if (counts.length === 0) stop.abort()
  }
  expect(seen).toEqual([1, 2, 1])
})
