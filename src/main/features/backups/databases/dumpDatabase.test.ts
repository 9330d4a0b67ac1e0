import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { superviseDump, type DumpProcess } from './dumpDatabase.ts'

const stallTimeoutMs = 60_000

/** Sends one chunk, then waits until it is canceled. */
const start: DumpProcess['start'] = async function* (signal) {
  yield Buffer.from('-- start')
  return await new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error('aborted')))
  })
}
function startDump(signal: AbortSignal) {
  const stop = vi.fn<DumpProcess['stop']>(() => Promise.resolve())
  return { stop, dump: superviseDump({ name: 'db', stallTimeoutMs, start, stop }, signal) }
}

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('stops a stalled dump, but does not mistake a slow reader for a stall', async () => {
  const { dump, stop } = startDump(new AbortController().signal)
  await dump.next()
  await vi.advanceTimersByTimeAsync(2 * stallTimeoutMs)
  expect(stop).not.toHaveBeenCalled()
  const failure = dump.next().catch((error: unknown) => error)
  await vi.advanceTimersByTimeAsync(stallTimeoutMs)
  expect(await failure).toMatchObject({ code: 'host.commandFailed' })
  expect(stop).toHaveBeenCalledOnce()
})

it('stops a canceled dump once, even while nothing reads it', async () => {
  const cancel = new AbortController()
  const { dump, stop } = startDump(cancel.signal)
  await dump.next()
  cancel.abort()
  expect(stop).toHaveBeenCalledOnce()
  await dump.return({ code: null, stderr: '', tail: Buffer.alloc(0) })
  expect(stop).toHaveBeenCalledOnce()
})
