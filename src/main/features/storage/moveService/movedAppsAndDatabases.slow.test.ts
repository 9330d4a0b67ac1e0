// Tests changing an app or database after it has moved to another node. Runs the whole app on the demo
// swarm.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { freshFolder, removeFolder } from '#testing/lab/isolatedLabApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 12 }),
    () => [],
    false,
  )
})
afterAll(() => demo.close())

const run = (action: ActionInput) => runToSuccess(demo, action)
const find = async (service: string) =>
  (await clientOf(demo).services.list({ connectionId: demo.connectionId })).find(
    ({ name }) => name === service,
  )
const expectLocation = (service: string, node: string, volume: string) =>
  eventually(async () =>
    expect(await find(service)).toMatchObject({
      constraints: [`node.hostname==${node}`],
      data: { localVolumes: [volume] },
    }),
  )

it('an app stays on its new node', async () => {
  const app = 'notes'
  const volumes = [{ name: 'notes', path: '/data' }]
  const repository = labRepository(app, () => demo)
  onTestFinished(repository.remove)
  repository.write('first')
  await repository.deploy({ volumes, buildOn: 'demo-node1' })
  const image = (await find(app))?.image ?? ''
  await run({ kind: 'service.move', service: app, node: 'demo-node3' })
  repository.write('second')
  const actions: ActionInput[] = [
    await repository.deployAction({ volumes }),
    { kind: 'app.switch', app, image },
    { kind: 'service.rollback', service: app },
    { kind: 'service.scale', service: app, replicas: 0 },
    { kind: 'app.settings', app, volumes, env: { MODE: 'new' } },
  ]
  for (const action of actions) {
    await run(action)
    await expectLocation(app, 'demo-node3', 'notes')
  }
  await run({ kind: 'service.move', service: app, node: 'demo-node2' })
  await expect(run({ kind: 'service.rollback', service: app })).rejects.toThrow('has the same settings')
  await expectLocation(app, 'demo-node2', 'notes')
}, 120_000)

it('a database keeps its dumps, and each of its versions keeps its own volume', async () => {
  const service = 'orders'
  const { backups } = clientOf(demo)
  const path = freshFolder()
  onTestFinished(() => removeFolder(path))
  await backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
  await run({
    kind: 'database.add',
    app: 'shop_api',
    engine: 'postgres',
    prefix: 'ORDERS',
    name: service,
    image: 'postgres:17.2',
    node: 'demo-node1',
  })
  await run({ kind: 'backup.create', destination: 'disk', sources: [{ kind: 'database', service }] })
  await run({ kind: 'service.move', service, node: 'demo-node2' })
  expect(await backups.newest({ connectionId: demo.connectionId })).toMatchObject([
    { dataId: 'database:orders' },
  ])
  const upgrade = { kind: 'database.raise', service, image: 'postgres:18.1' } as const
  await run(upgrade)
  await expectLocation(service, 'demo-node2', 'orders-18')
  await run({ kind: 'database.switch', service, volume: 'orders-17' })
  await expectLocation(service, 'demo-node2', 'orders-17')

  const move = { kind: 'service.move', service, node: 'demo-node3' } as const
  expect(JSON.stringify(await demo.preview(move))).toMatch(/orders-18 .* will stay on demo-node2.*ACLs/)
  await run(move)
  await run(upgrade)
  await expectLocation(service, 'demo-node3', 'orders-18-2')
  const switchBack = { kind: 'database.switch', service, volume: 'orders-18' } as const
  expect(JSON.stringify(await demo.preview(switchBack))).toContain('orders will move to demo-node2')
}, 120_000)
