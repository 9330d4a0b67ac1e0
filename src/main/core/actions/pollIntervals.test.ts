import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { rawService } from '#testing/engine/swarmObjects.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { runPoller } from './pollProgress.ts'
import { createBatchReader, watchServiceUpdate } from './watchServiceUpdate.ts'

beforeAll(startFastClock)

/** Watches two services whose tasks never start, over a slow link. Counts the polls in two periods of 10 s. */
async function watchRollout(replicas: number) {
  const ServiceStatus = { RunningTasks: 0, DesiredTasks: replicas }
  const services = ['web', 'worker'].map((name) => ({ ...rawService(name, replicas), ServiceStatus }))
  const startedAt = Date.now()
  const polls: Array<{ atMs: number; services: number }> = []
  const fake = await fakeEngine(async ({ path, url }) => {
    const body = path === '/services' ? services.filter(({ ID }) => url.includes(`"${ID}"`)) : []
    if (body.length > 0) polls.push({ atMs: Date.now() - startedAt, services: body.length })
    await sleep(150)
    return { body }
  })
  onTestFinished(() => fake.close())
  const [read, stop] = [createBatchReader(), AbortSignal.timeout(30_000)]
  const deps = { engine: async () => fake.engine, nodes: () => new Map() }
  await Promise.all(
    services.map(async ({ ID }, index) => {
      await sleep(index * 100)
      for await (const _ of runPoller(watchServiceUpdate(ID, false, { read }), deps, stop));
    }),
  )
  const count = (fromMs: number) =>
    polls.filter(({ atMs }) => atMs >= fromMs && atMs < fromMs + 10_000).length
  return {
    early: count(3000),
    late: count(18_000),
    incomplete: polls.filter((each) => each.services < 2).length,
  }
}

test('polls a small rollout faster at first, and reads its services together', async () => {
  const { early, late, incomplete } = await watchRollout(1)
  expect(early).toBeGreaterThan(10)
  expect(late).toBeLessThan(10)
  expect(incomplete).toBeLessThan(4)
})

test('does not poll a large rollout faster', async () => {
  expect((await watchRollout(8)).early).toBeLessThan(10)
})
