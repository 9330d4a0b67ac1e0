// Deploys an app that has no tasks, on the demo swarm.
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import * as copyDatabase from '../../databases/copyDatabase.ts'
import { Operations } from '../../operations/operations.ts'

beforeAll(startFastClock)

let demo: LabApp
const app = 'notes'
const repository = labRepository(app, () => demo)
const readApp = () => clientOf(demo).services.get({ connectionId: demo.connectionId, service: app })

beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  repository.write('first')
  await repository.deploy()
}, 300_000)
afterAll(async () => {
  repository.remove()
  await demo.close()
})

test('a deploy waits until a database upgrade has restarted the app', { timeout: 300_000 }, async () => {
  await runToSuccess(demo, {
    kind: 'database.add',
    app,
    engine: 'postgres',
    name: 'db',
    image: 'postgres:17.2',
  })
  const [copying, mayFinish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const copy = copyDatabase.copyDatabase
  vi.spyOn(copyDatabase, 'copyDatabase').mockImplementation(async function* (...args) {
    copying.resolve()
    await mayFinish.promise
    return yield* copy(...args)
  })
  const runs = vi.spyOn(Operations.prototype, 'run')
  const isChanging = (name: string) =>
    runs.mock.contexts.some((each) => each instanceof Operations && each.isChanging(demo.connectionId, name))
  const upgrade = await demo.run({ kind: 'database.raise', service: 'db', image: 'postgres:18.1' })
  await copying.promise
  const { image } = await readApp()
  repository.write('second')

  expect([isChanging(app), isChanging('other')]).toEqual([true, false])
  await expect(demo.run(await repository.deployAction({ automatic: true }))).rejects.toMatchObject({
    details: { claimed: true },
  })
  const deploy = await demo.run(await repository.deployAction({}))
  await demo.until(deploy, ({ detail, state }) => state !== 'running' || detail.includes('another operation'))
  expect(await readApp()).toMatchObject({ image, desired: 0 })

  mayFinish.resolve()
  for (const each of [upgrade, deploy])
    expect(await demo.until(each, ({ state }) => state !== 'running')).toMatchObject({ state: 'converged' })
  expect(await readApp()).toMatchObject({ image: expect.not.stringContaining(image), running: 3 })
  expect(isChanging(app)).toBe(false)
})

test('a deploy does not claim that an app without replicas runs', { timeout: 300_000 }, async () => {
  await runToSuccess(demo, { kind: 'service.scale', service: app, replicas: 0 })
  repository.write('third')
  expect((await repository.deploy({ automatic: true })).detail).toContain('deployed but not started')
})
