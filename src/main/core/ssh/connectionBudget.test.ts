import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { ConnectionBudget } from './connectionBudget.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

/** A server behind `ufw limit`, which records a rejected attempt twice. */
function createServer() {
  const budget = new ConnectionBudget('db1')
  const server = { hits: [] as number[], rejected: 0, failure: null as string | null }
  const connect = async (): Promise<string> => {
    if (server.failure !== 'route') server.hits.push(Date.now())
    const isBlocked = server.hits.filter((at) => Date.now() - at <= 30_000).length >= 6
    if (isBlocked) {
      server.hits.push(Date.now())
      server.rejected += 1
    }
    const reason = isBlocked ? 'refused' : server.failure
    if (reason) throw new AppError('ssh.unreachable', 'Failed.', { details: { reason } })
    return 'connected'
  }
  const results: string[] = []
  const onStep = vi.fn<(step: string) => void>()
  const connectEverySecond = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      void budget
        .spend(connect, { signal: new AbortController().signal, onStep, withTimeoutPaused: (work) => work() })
        .catch(String)
        .then((result) => results.push(result))
      await vi.advanceTimersByTimeAsync(1000)
    }
  }
  return { budget, server, results, onStep, connectEverySecond }
}

it.each([null, 'refused', 'timeout'])(
  'opens at most four connections in 30 s (failure: %s)',
  async (failure) => {
    const { budget, server, onStep, connectEverySecond } = createServer()
    server.failure = failure
    for (let second = 0; second < 70; second += 1) {
      budget.retryNow()
      await connectEverySecond(1)
    }
    expect(server.hits.length).toBeGreaterThan(8)
    for (const [index, at] of server.hits.slice(4).entries())
      expect(at - server.hits[index]!).toBeGreaterThan(30_000)
    expect(onStep).toHaveBeenCalledWith(expect.stringContaining('db1 may limit'), 'limit')
  },
)

it('lets a block expire, and explains the pause', async () => {
  const { server, results, connectEverySecond } = createServer()
  server.hits.push(0, 0, 0, 0, 0)
  await connectEverySecond(50)
  expect(results.at(-1)).toContain('rate limit')
  await connectEverySecond(10)
  expect([results.at(-1), server.rejected]).toEqual(['connected', 4])
})

it('ends a pause on request', async () => {
  const { budget, server, results, connectEverySecond } = createServer()
  server.failure = 'refused'
  await connectEverySecond(35)
  server.failure = null
  budget.retryNow()
  await connectEverySecond(1)
  expect(results.at(-1)).toBe('connected')
})

it.each([
  ['refused', 15, 8],
  ['timeout', 45, 8],
  ['route', 100, 1],
])('after failing with %s for %i s, reconnects within %i s', async (failure, downSeconds, seconds) => {
  const { server, results, connectEverySecond } = createServer()
  server.failure = failure
  await connectEverySecond(downSeconds)
  Object.assign(server, { failure: null, hits: [] })
  await connectEverySecond(seconds)
  expect(results).toContain('connected')
})
