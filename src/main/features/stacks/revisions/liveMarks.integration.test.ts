// Checks on the demo swarm which revision is live after good, failed and partial deploys.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { asMigration, orderedStack, waitingFor } from '#testing/stacks/orderedStack.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

vi.setConfig({ testTimeout: 120_000 })
beforeAll(startFastClock)

let demo: LabApp
beforeAll(async () => {
  const engine = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false })
  demo = await connectTestApp(
    () => ({ kind: 'local', socket: engine.socketPath }),
    () => [],
  )
  return async () => {
    await demo.close()
    await engine.close()
  }
})

function open(name: string) {
  onTestFinished(async () => void (await demo.runToEnd({ kind: 'stack.remove', stack: name, volumes: [] })))
  const stack = orderedStack(demo, name)
  const read = async () =>
    (await stack.revisions()).flatMap(({ number, live }) => (live ? `${number} ${live}` : [])).join(', ')
  return { ...stack, expectLive: (marks: string) => expect.poll(read, { timeout: 20_000 }).toBe(marks) }
}
const app = (web: string, migrate = web, db = '1') => ({
  web: waitingFor('migrate:completed', { image: `nginx:${web}` }),
  migrate: asMigration('db:healthy', { image: `tool:${migrate}`, command: ['sleep', '2'] }),
  db: { image: 'store:1', environment: { VERSION: db } },
})

test('a failed migration leaves the earlier revision live, also if nothing else changed', async () => {
  const stack = open('migrated')
  await stack.deploy(app('1'))
  await stack.expectLive('1 all')
  for (const web of ['2', '1']) {
    expect((await stack.deploy(app(web, `broken${web}`))).state).toBe('failed')
    await stack.expectLive('1 all')
    expect((await stack.plan(app('3'))).revision).toBe(1)
  }
  await stack.rollBack(1)
  await stack.expectLive('4 all')
  const [rollback, failed] = await stack.revisions()
  expect([rollback?.rollbackTo, rollback?.summary, failed?.rollbackTo]).toEqual([
    1,
    'migrate not run',
    undefined,
  ])
  const target = { connectionId: demo.connectionId, stack: 'migrated', revision: failed?.id ?? '' }
  const { log = [] } = await clientOf(demo).stacks.revision(target)
  expect(log.map(({ text }) => text).join('\n')).toContain('migrated_migrate: fatal: cannot start')
})

test('a deploy that fails halfway leaves two revisions partly live', async () => {
  const stack = open('halfway')
  await stack.deploy(app('1'))
  await stack.deploy(app('2', 'broken', '2'))
  await stack.expectLive('2 partly, 1 partly')
  await stack.deploy(app('1', 'broken', '3'))
  await stack.expectLive('3 partly, 1 partly')
})

test.each(['rollback', 'pause'])('an update that ends with a %s is not live', async (action) => {
  const stack = open(action)
  const deploy = { update_config: { order: 'start-first', failure_action: action } }
  await stack.deploy({ web: { image: 'nginx:1', deploy } })
  expect((await stack.deploy({ web: { image: 'nginx:broken', deploy } })).state).not.toBe('converged')
  await stack.expectLive('1 all')
})

test('an unchanged database does not make a revision live whose site is down', async () => {
  const stack = open('down')
  const db = { image: 'store:1' }
  await stack.deploy({ web: { image: 'nginx:1' }, db })
  expect((await stack.deploy({ web: { image: 'nginx:broken' }, db })).state).toBe('paused')
  await stack.expectLive('')
  const { revision, live } = await stack.plan({ web: { image: 'nginx:3' }, db })
  expect([revision, live]).toEqual([2, undefined])
})

test('a service’s own rollback makes the earlier revision live', async () => {
  const stack = open('back')
  for (const tag of ['1', '2'])
    await stack.deploy({ web: { image: `nginx:${tag}` }, db: { image: 'store:1' } })
  await runToSuccess(demo, { kind: 'service.rollback', service: 'back_web', stackFile: false })
  await stack.expectLive('1 all')
  expect(await stack.plan({ web: { image: 'nginx:3' } })).toMatchObject({ revision: 1, live: 'all' })
})

test('an edit stays live, and another image leaves the revision partly live', async () => {
  const stack = open('edited')
  await stack.deploy(app('1'))
  await stack.deploy(app('2'))
  await stack.rollBack(1)
  await runToSuccess(demo, { kind: 'service.scale', service: 'edited_db', replicas: 2, stackFile: true })
  await stack.expectLive('4 all')
  const [edit, rollback] = await stack.revisions()
  expect([edit?.rollbackTo, edit?.hasLog, rollback?.hasLog]).toEqual([undefined, undefined, true])
  await runToSuccess(demo, {
    kind: 'service.image',
    service: 'edited_web',
    image: 'nginx:9',
    stackFile: false,
  })
  await stack.expectLive('4 partly')
})

test('a stopped or removed stack has no live revision', async () => {
  const stack = open('gone')
  await stack.deploy(app('1'))
  await demo.runToEnd({ kind: 'stack.stop', stack: 'gone' })
  await stack.expectLive('')
  await stack.deploy(app('2'))
  await stack.expectLive('2 all')
  await demo.runToEnd({ kind: 'stack.remove', stack: 'gone', volumes: [] })
  await stack.expectLive('')
  await stack.deploy(app('2'))
})
