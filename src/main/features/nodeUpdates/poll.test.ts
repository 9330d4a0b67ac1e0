import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { poll } from './poll.ts'

it.each([
  [2, 'done'],
  [Infinity, 'ssh.authFailed'],
])('logs in at most three times, a minute apart, if %d logins are rejected', async (rejections, result) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const attempts: number[] = []
  const work = poll('node2', 20 * 60_000, new AbortController().signal, async () => {
    if (attempts.push(Date.now()) > rejections) return null
    throw new AppError('ssh.authFailed', 'Refused.')
  })
  const ended = runToEnd(work).then(
    () => 'done',
    (error: AppError) => error.code,
  )
  await vi.runAllTimersAsync()
  expect(await ended).toBe(result)
  expect(attempts).toHaveLength(3)
  expect(Math.max(...attempts) - Math.min(...attempts)).toBeGreaterThanOrEqual(120_000)
})
