import { afterEach, expect, test, vi } from 'vitest'
import { forwardOutput } from './forwardOutput.ts'

const MIB = 1024 * 1024
afterEach(() => vi.useRealTimers())

test.each([
  ['reads one chunk while the command is running', async () => {}, 60_000, 1],
  ['reads ahead before Docker drops the end of the output', () => new Promise(() => {}), 1000, 5],
  ['limits how far it reads ahead', () => new Promise(() => {}), 60_000, 33],
])('with a stalled reader, it %s', async (_, inspect, stallMs, expected) => {
  vi.useFakeTimers()
  let read = 0
  async function* chunks() {
    while (read < 40) yield { bytes: Buffer.allocUnsafe(MIB), number: (read += 1) }
  }
  const reader = Promise.withResolvers<void>()
  const written: number[] = []
  const write = async ({ number }: { number: number }) =>
    void written.push(await reader.promise.then(() => number))
  const done = forwardOutput(chunks(), write, inspect)
  await vi.advanceTimersByTimeAsync(stallMs)
  expect(read).toBe(expected)
  reader.resolve()
  await done
  expect(written).toEqual(Array.from({ length: 40 }, (__, index) => index + 1))
})
