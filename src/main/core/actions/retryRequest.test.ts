import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Engine } from '../docker/engine.ts'
import { emptyClusterState } from '../state/clusterState.ts'
import { retryRequest } from './retryRequest.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const MINUTE_MS = 60_000
// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the engine is never called
const tools = { engine: async () => ({}) as Engine, state: () => emptyClusterState({ state: 'idle' }) }
const dockerError = (statusCode: number, message: string): AppError =>
  toAppError({ statusCode, json: { message } }, 'Creating web')

/**
 * Runs `attempt` with retries and returns its result or error. Returns null if the retries are still going on
 * after `ms`.
 */
async function resultAfter(ms: number, attempt: () => Promise<string>): Promise<unknown> {
  const stop = new AbortController()
  let end: unknown = null
  const trying = (async () => {
    const steps = retryRequest(tools, stop.signal, attempt)
    let next = await steps.next()
    while (next.done !== true) next = await steps.next()
    return next.value
  })().then(
    (value) => (end ??= value),
    (error: unknown) => (end ??= error),
  )
  await vi.advanceTimersByTimeAsync(ms)
  const seen = end
  stop.abort()
  await vi.advanceTimersByTimeAsync(MINUTE_MS)
  await trying
  return seen
}

it('does not retry a forbidden request', async () => {
  const attempt = vi.fn(async () => Promise.reject(dockerError(403, 'forbidden by administrative rules')))
  expect(await resultAfter(MINUTE_MS, attempt)).toMatchObject({ code: 'engine.invalid' })
  expect(attempt).toHaveBeenCalledTimes(1)
})

it('retries server errors only for as long as a leader election can take', async () => {
  const attempt = async (): Promise<string> => Promise.reject(dockerError(500, 'something broke'))
  expect(await resultAfter(4 * MINUTE_MS, attempt)).toBeNull()
  const error = await resultAfter(6 * MINUTE_MS, attempt)
  expect(error).toMatchObject({ code: 'engine.failed' })
  expect(String(error)).toContain('something broke. Docker has been returning this error for 5 minutes.')
})

it('keeps retrying while the connection is lost or the swarm has no leader', async () => {
  const lost = async (): Promise<string> =>
    Promise.reject(new AppError('link.lost', 'The connection was lost.'))
  const leaderless = async (): Promise<string> =>
    Promise.reject(dockerError(500, 'The swarm does not have a leader.'))
  expect(await resultAfter(30 * MINUTE_MS, lost)).toBeNull()
  expect(await resultAfter(30 * MINUTE_MS, leaderless)).toBeNull()
})
