import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { pollAttempts, retry, waitUntil, retryWithProgress } from './waitUntil.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

async function finish<T>(wait: Promise<T>): Promise<T> {
  await Promise.allSettled([wait, vi.runAllTimersAsync()])
  return wait
}

function abortAfter(ms: number): AbortSignal {
  const controller = new AbortController()
  setTimeout(() => controller.abort(new Error('aborted')), ms)
  return controller.signal
}

const fail = (): Promise<string> => Promise.reject(new Error(`failed at ${Date.now()}`))

describe('waitUntil', () => {
  const clock = { read: () => Date.now(), isDone: () => false, intervalMs: 100 }

  it('reads immediately, and passes the latest value to onWait before each delay', async () => {
    const onWait = vi.fn<(now: number) => void>()
    expect(await finish(waitUntil({ ...clock, isDone: (now) => now === 200, onWait }))).toBe(200)
    expect(onWait.mock.calls).toEqual([
      [0, 1],
      [100, 2],
    ])
  })

  it.each([{ timeoutMs: 200 }, { maxAttempts: 4 }])(
    'returns the last value at the limit %o',
    async (limit) => {
      expect(await finish(waitUntil({ ...clock, ...limit }))).toBe(300)
    },
  )

  it('makes one attempt if the timeout is 0', async () => {
    expect(await finish(waitUntil({ ...clock, timeoutMs: 0 }))).toBe(0)
  })

  it('makes a final attempt after the deadline, and times out only if that attempt also fails', async () => {
    const limited = { ...clock, timeoutMs: 50, timeoutError: (now: number) => new Error(`late at ${now}`) }
    expect(await finish(waitUntil({ ...limited, isDone: (now) => now === 100 }))).toBe(100)
    await expect(finish(waitUntil(limited))).rejects.toThrow('late at 200')
  })

  it.each([
    [false, [0, 100]],
    [true, [0, 100, 150]],
  ])('throws the abort reason (attemptAfterAbort: %s)', async (attemptAfterAbort, expected) => {
    const reads: number[] = []
    const wait = waitUntil({
      ...clock,
      read: () => reads.push(Date.now()),
      signal: abortAfter(150),
      attemptAfterAbort,
    })
    await expect(finish(wait)).rejects.toThrow('aborted')
    expect(reads).toEqual(expected)
  })
})

describe('retry', () => {
  const always = { isRetryable: () => true, intervalMs: 100, timeoutMs: 250 }

  it('returns the first success', async () => {
    expect(await finish(retry(async () => (Date.now() < 200 ? fail() : Date.now()), always))).toBe(200)
  })

  it('immediately throws an error that is not retryable', async () => {
    await expect(finish(retry(fail, { ...always, isRetryable: () => false }))).rejects.toThrow('failed at 0')
  })

  it('throws the last error after the deadline', async () => {
    await expect(finish(retry(fail, always))).rejects.toThrow('failed at 300')
  })

  it('yields the progress of each attempt and each retry, up to the last attempt', async () => {
    async function* work(attempt: number): AsyncGenerator<string, string> {
      yield `attempt ${attempt}`
      return await fail()
    }
    const options = {
      isRetryable: () => true,
      intervalMs: (attempt: number) => 10 ** attempt,
      maxAttempts: 3,
    }
    const seen: string[] = []
    const collect = async (): Promise<void> => {
      for await (const each of retryWithProgress(work, { ...options, toProgress: String })) seen.push(each)
    }
    await expect(finish(collect())).rejects.toThrow('failed at 110')
    expect(seen).toEqual(['attempt 1', 'Error: failed at 0', 'attempt 2', 'Error: failed at 10', 'attempt 3'])
  })

  it.each([
    [false, 'aborted'],
    [true, 'failed at 150'],
  ])('ends on an abort (attemptAfterAbort: %s)', async (attemptAfterAbort, message) => {
    await expect(
      finish(retry(fail, { ...always, signal: abortAfter(150), attemptAfterAbort })),
    ).rejects.toThrow(message)
  })
})

describe('pollAttempts', () => {
  async function listTimes(attempts: ReturnType<typeof pollAttempts>): Promise<number[]> {
    const times: number[] = []
    for await (const attempt of attempts) times.push(attempt.elapsedMs())
    return times
  }

  it.each([
    [false, [0, 100], []],
    [true, [0, 100, 150], [0]],
  ])(
    'ends without an error on an abort (attemptAfterAbort: %s)',
    async (attemptAfterAbort, times, timesIfAlreadyAborted) => {
      const options = { intervalMs: 100, signal: abortAfter(150), attemptAfterAbort }
      expect(await finish(listTimes(pollAttempts(options)))).toEqual(times)
      expect(await listTimes(pollAttempts(options))).toEqual(timesIfAlreadyAborted)
    },
  )

  it('measures elapsed time from startedAt, including the current attempt, and leaves no timer when the loop exits', async () => {
    const { signal } = new AbortController()
    let elapsedMs = 0
    for await (const attempt of pollAttempts({ intervalMs: 100, signal, startedAt: -20 })) {
      vi.advanceTimersByTime(30)
      elapsedMs = attempt.elapsedMs()
      break
    }
    expect(elapsedMs).toBe(50)
    expect(vi.getTimerCount()).toBe(0)
  })
})
