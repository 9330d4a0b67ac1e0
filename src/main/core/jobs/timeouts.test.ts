import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { sampleState } from '#testing/state/samples.ts'
import { getDrainStatus } from '../actions/watchDrain.ts'
import { getRemovalStatus } from '../actions/watchRemoval.ts'
import type { PollStatus } from '../actions/progressPoller.ts'
import { retryRequest } from '../actions/retryRequest.ts'
import { runToEnd, watch } from '../actions/steps.ts'

const MINUTE_MS = 60_000
const signal = new AbortController().signal
const tools = { engine: async () => engineAt('unused'), state: () => sampleState({}) }
const lost = new AppError('link.lost', 'The connection is lost.')
const waiting: PollStatus = { state: 'running', progress: null, detail: 'Waiting for node3', log: [] }

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

/**
 * Runs `work` until it times out. Each poll advances the fake clock by one minute.
 * @returns the error and the minute in which it was thrown
 */
async function timeOut(work: (poll: () => number) => AsyncGenerator<unknown, unknown>) {
  let minute = 0
  const poll = (): number => {
    vi.setSystemTime(++minute * MINUTE_MS)
    if (minute > 2000) throw new Error('The wait has no deadline.')
    return minute
  }
  const result = runToEnd(work(poll)).catch((error: unknown) => error)
  await vi.runAllTimersAsync()
  return { error: await result, minute }
}
const follow = (getStatus: (minute: number) => PollStatus) =>
  timeOut((poll) => watch(tools, signal, { resume: () => {}, poll: async () => getStatus(poll()) }))
const timeout = (text: string) => ({ code: 'timeout', message: expect.stringContaining(text) })

const drain = (jobs: string[]): PollStatus =>
  getDrainStatus(
    {
      name: 'node3',
      availability: 'drain',
      down: false,
      tasks: [{ id: 'a', phase: 'running', desiredState: 'running' }],
      jobs,
    },
    new Set(),
  )

test.each([
  ['any follower', waiting, 10],
  ['a removal', getRemovalStatus(1, 1, 0, ' on node3'), 30],
  ['a drain', drain([]), 30],
  ['a drain that waits for a job', drain(['report']), 24 * 60],
])('%s times out without progress and names the node', async (_, status, minutes) => {
  expect(await follow(() => status)).toMatchObject({ error: timeout('node3'), minute: minutes + 1 })
})

test('progress extends the deadline', async () => {
  const result = await follow((minute) => ({
    ...waiting,
    progress: { done: Math.min(minute, 50), total: 99 },
  }))
  expect(result).toMatchObject({ error: timeout('node3'), minute: 60 })
})

test('a lost connection ends the wait after 30 minutes, with the last known state', async () => {
  const result = await follow((minute) => {
    if (minute > 1) throw lost
    return waiting
  })
  expect(result).toMatchObject({ error: timeout('node3'), minute: 32 })
})

test('a flapping connection pauses the deadline but does not reset it', async () => {
  const result = await follow((minute) => {
    if (minute % 2 === 0) throw lost
    return waiting
  })
  expect(result).toMatchObject({ error: timeout('node3'), minute: 21 })
})

test.each([
  ['link.lost', 'timeout', 24 * 60],
  ['swarm.none', 'swarm.none', 7],
] as const)('a request that fails with %s is not retried forever', async (cause, code, minute) => {
  const result = await timeOut((poll) =>
    retryRequest(tools, signal, async () => {
      poll()
      throw new AppError(cause, 'Failed.')
    }),
  )
  expect(result).toMatchObject({ error: { code }, minute })
})
