import { afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { AppError } from '#shared/errors.ts'
import { startHeartbeat } from './heartbeat.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const timing = { intervalMs: 10, silenceMs: 120, timeoutMs: 600 }
const untilAborted = (signal: AbortSignal): Promise<number> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))))
let stop = (): void => {}
afterEach(() => stop())

function watch(link: { ping(signal: AbortSignal): Promise<number>; bytesRead(): number }) {
  const beats: number[] = []
  const dead = Promise.withResolvers<AppError>()
  let hasFailed = false
  stop = startHeartbeat(
    link,
    (ms) => beats.push(ms),
    (error) => {
      hasFailed = true
      dead.resolve(error)
    },
    { timing },
  )
  return { beats, dead: dead.promise, isDead: () => hasFailed }
}

describe('a connection', () => {
  it('is pinged as soon as the computer wakes up, and dropped only if it does not respond', async () => {
    let resume = (): void => {}
    let isAlive = true
    const errors: AppError[] = []
    const ping = (signal: AbortSignal) => (isAlive ? Promise.resolve(5) : untilAborted(signal))
    stop = startHeartbeat(
      { ping, bytesRead: () => 0 },
      () => {},
      (error) => errors.push(error),
      {
        timing: { ...timing, intervalMs: 3_600_000 },
        onResume: (listener) => {
          resume = listener
          return () => (resume = () => {})
        },
      },
    )
    resume()
    await sleep(2 * timing.silenceMs)
    expect(errors).toEqual([])
    isAlive = false
    resume()
    resume()
    await expect.poll(() => errors, { timeout: 10_000 }).toMatchObject([{ code: 'link.lost' }])
  })
  it('stays alive and reports its latency while it responds', async () => {
    const { beats, isDead } = watch({ ping: () => Promise.resolve(5), bytesRead: () => 0 })
    await sleep(100)
    expect(beats.length).toBeGreaterThan(1)
    expect(isDead()).toBe(false)
  })
  it('is reported as lost when it stops responding', async () => {
    const { dead } = watch({ ping: untilAborted, bytesRead: () => 0 })
    expect(await dead).toMatchObject({ code: 'link.lost' })
  })
  it('survives a delayed ping while other data arrives', async () => {
    let bytes = 0
    const { isDead, dead } = watch({ ping: untilAborted, bytesRead: () => (bytes += 1) })
    await sleep(300)
    expect(isDead()).toBe(false)
    await dead // The overall timeout still applies.
  })
  it('is reported as lost with the error of the failed ping', async () => {
    const { dead } = watch({
      ping: () => Promise.reject(Object.assign(new Error('connect'), { code: 'ECONNREFUSED' })),
      bytesRead: () => 0,
    })
    expect(await dead).toMatchObject({ code: 'docker.notRunning' })
  })
  it('is not pinged after the heartbeat stops', async () => {
    let pings = 0
    const { isDead } = watch({ ping: (signal) => ((pings += 1), untilAborted(signal)), bytesRead: () => 0 })
    stop()
    await sleep(200)
    expect([pings, isDead()]).toEqual([1, false])
  })
})
