import { expect, test } from 'vitest'
import { LazyResource } from './lazyResource.ts'
import { Semaphore } from '../jobs/semaphore.ts'

const never = new AbortController().signal

function createFixture() {
  const calls: Array<{
    resolve: (value: number) => void
    reject: (error: Error) => void
    signal: AbortSignal
  }> = []
  const discarded: number[] = []
  const opening = new LazyResource<number>(
    (signal) => new Promise((resolve, reject) => calls.push({ resolve, reject, signal })),
    (it) => discarded.push(it),
  )
  return { opening, calls, discarded }
}

test('concurrent callers share one attempt, and later callers reuse the result', async () => {
  const { opening, calls } = createFixture()
  const both = Promise.all([opening.get(never), opening.get(never)])
  calls[0]?.resolve(7)
  expect(await both).toEqual([7, 7])
  expect(await opening.get(never)).toBe(7)
  expect(calls).toHaveLength(1)
})
test('the attempt continues if only one caller aborts', async () => {
  const { opening, calls } = createFixture()
  const stop = new AbortController()
  const aborted = opening.get(stop.signal)
  const remaining = opening.get(never)
  stop.abort(new Error('enough'))
  await expect(aborted).rejects.toThrow('enough')
  expect(calls[0]?.signal.aborted).toBe(false)
  calls[0]?.resolve(1)
  expect(await remaining).toBe(1)
})
test('the attempt is canceled when the last caller aborts, and a late result is discarded', async () => {
  const { opening, calls, discarded } = createFixture()
  const stop = new AbortController()
  const only = opening.get(stop.signal)
  stop.abort(new Error('enough'))
  await expect(only).rejects.toThrow('enough')
  expect(calls[0]?.signal.aborted).toBe(true)
  calls[0]?.resolve(1)
  const next = opening.get(never)
  calls[1]?.resolve(2)
  expect(await next).toBe(2)
  expect(discarded).toEqual([1])
})
test('a failure is reported to all waiting callers and is not cached', async () => {
  const { opening, calls } = createFixture()
  const both = Promise.allSettled([opening.get(never), opening.get(never)])
  calls[0]?.reject(new Error('no route'))
  expect((await both).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  const next = opening.get(never)
  calls[1]?.resolve(3)
  expect(await next).toBe(3)
})
test('invalidation applies only to the current resource', async () => {
  const { opening, calls } = createFixture()
  const first = opening.get(never)
  calls[0]?.resolve(1)
  await first
  opening.invalidate(99)
  expect(opening.current).toBe(1)
  opening.invalidate(1)
  expect(opening.current).toBeNull()
})

test('a semaphore limits concurrency, serves waiting callers in order and lets them abort', async () => {
  const slots = new Semaphore(1)
  const first = await slots.acquire(never)
  const stop = new AbortController()
  const order: string[] = []
  const leaving = slots.acquire(stop.signal)
  const second = slots.acquire(never).then((release) => {
    order.push('second')
    return release
  })
  const third = slots.acquire(never).then(() => order.push('third'))
  stop.abort(new Error('left'))
  await expect(leaving).rejects.toThrow('left')
  first()
  first()
  const release = await second
  expect(order).toEqual(['second'])
  release()
  await third
  expect(order).toEqual(['second', 'third'])
})
