import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { asMigration, orderedStack, waitingFor } from '#testing/stacks/orderedStack.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { listInternalConfigs, relabelInternalConfig } from '#core/docker/api/internalConfigs.ts'
import { remove } from '#core/docker/api/request.ts'
import { RECORD_PREFIX, withLabelPrefix } from './recordFormat.ts'

vi.setConfig({ testTimeout: 120_000 })
beforeAll(startFastClock)

const { signal } = new AbortController()
const services = (migrate: object, web = 'nginx:1') => ({
  db: { image: 'nginx:1' },
  migrate: asMigration('db', { image: 'nginx:1', ...migrate }),
  web: waitingFor('migrate:completed', { image: web }),
})

async function start() {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false })
  const app = await connectTestApp(
    () => ({ kind: 'local', socket: demo.socketPath }),
    () => [],
  )
  onTestFinished(async () => {
    await app.close()
    await demo.close()
  })
  const on = { connectionId: app.connectionId }
  const client = clientOf(app)
  const other = createProjectFolder('other', {}, { env: { DOCKER_HOST: `unix://${demo.socketPath}` } })
  const engine = engineAt(demo.socketPath)
  return {
    app,
    engine,
    other,
    stack: orderedStack(app, 'shop'),
    /** Runs on another installation. */
    status: () => other.run('status shop'),
    rows: async () => {
      for await (const rows of client.problems.watch(on))
        return rows.map(({ problems }) => problems.map(({ text }) => text))
      return []
    },
    summary: () => client.stacks.get({ ...on, stack: 'shop' }),
    removeService: (name: string) => remove(engine, `/services/${name}`, name, signal),
    expectReasons: (...texts: string[]) =>
      expect
        .poll(async () => (await client.cluster.health(on)).reasons.map(({ text }) => text), {
          timeout: 60_000,
        })
        .toEqual(texts),
  }
}

test('an interrupted first deploy names the missing service, until the stack is removed', async () => {
  const { app, engine, stack, status, summary, expectReasons } = await start()
  const deploy = await stack.start(services({ command: ['sleep', '3600'] }))
  await app.until(deploy, ({ detail }) => detail.includes('The job is running'))
  expect(await status()).toMatchObject({ code: 0, out: expect.stringContaining(': updating') })
  await expectReasons()

  await app.stop(deploy)
  const text = 'the last deploy of shop did not create shop_web'
  await expectReasons(text)
  expect(await summary()).toMatchObject({ health: 'degraded' })
  expect(await status()).toMatchObject({ code: 1, out: expect.stringContaining(text) })

  // A killed process leaves this record.
  for (const record of await listInternalConfigs(engine, [RECORD_PREFIX], signal)) {
    const labels = { ...record.labels, ...withLabelPrefix({ outcome: 'running', detail: '' }) }
    await relabelInternalConfig(engine, record, labels, signal)
  }
  expect(await status()).toMatchObject({ code: 1, out: expect.stringContaining('Deploy shop again') })

  await runToSuccess(app, { kind: 'stack.remove', stack: 'shop', volumes: [] })
  await expectReasons()
})

test('a failed migration names the missing service, or the revision that still runs', async () => {
  const { stack, status, summary, rows, expectReasons } = await start()
  await stack.deploy(services({ image: 'nginx:broken' }))
  await expectReasons('migration shop_migrate failed; the deploy did not create shop_web')
  await stack.deploy(services({}))
  await expectReasons()

  await stack.deploy(services({ image: 'nginx:broken' }, 'nginx:2'))
  const text = 'migration shop_migrate failed; revision 2 is still running'
  await expectReasons(text)
  expect(await rows()).toEqual([[text, 'Deploying shop failed']])
  expect(await summary()).toMatchObject({ health: 'degraded', running: 2, desired: 2 })
  expect(await status()).toMatchObject({ code: 1, out: expect.stringContaining(`Degraded: ${text}`) })
  await stack.rollBack(2)
  await expectReasons()
})

test.each(['nginx:1', 'nginx:broken'])('a created service with %s may be removed', async (image) => {
  const { stack, status, removeService } = await start()
  await stack.deploy(services({}, image))
  await removeService('shop_web')
  expect(await status()).toMatchObject({ code: 0, out: expect.stringContaining(': healthy') })
})

test('a service of a detached deploy may be removed', async () => {
  const { engine, other, status, removeService } = await start()
  other.write({
    'stack.yml': JSON.stringify({ services: { db: { image: 'nginx' }, web: { image: 'nginx' } } }),
  })
  expect(await other.run('deploy -c stack.yml --detach shop')).toMatchObject({ code: 0 })
  // Clears each record's detail text, to show that the status does not depend on it.
  for (const record of await listInternalConfigs(engine, [RECORD_PREFIX], signal))
    await relabelInternalConfig(
      engine,
      record,
      { ...record.labels, ...withLabelPrefix({ detail: '' }) },
      signal,
    )
  await removeService('shop_web')
  expect(await status()).toMatchObject({ code: 0 })
})

test('a missing service joins the row of the failed deploy', async () => {
  const { stack, rows, expectReasons } = await start()
  await stack.deploy({ db: { image: 'nginx:missing' }, web: waitingFor('db:healthy', { image: 'nginx:1' }) })
  const text = 'the last deploy of shop did not create shop_web'
  await expectReasons(expect.stringContaining('shop_db'), text)
  expect(await rows()).toEqual([['Deploying shop failed', expect.stringContaining('shop_db'), text]])
})
