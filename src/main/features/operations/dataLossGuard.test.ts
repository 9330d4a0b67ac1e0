// Tests restarting a service that has a local volume but no placement constraint. These tests use the
// simulated demo swarm. See dataLossGuard.lab.ts for tests on a real swarm.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { toAppRecordLabel } from '../../../shared/apps/appStateLabels.ts'
import { databaseLabel } from '../../../shared/databases/databaseStateLabels.ts'
import { sendRequest, startTestHost } from '../../../testing/server/webHostFixture.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { clientOf, runToSuccess } from '../../../testing/storage/volumeMigrationFixture.ts'
import { connectTestApp, type LabApp } from '../../../testing/lab/labApp.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

const service = 'notes_app'
const data = { from: 'text', text: 'new' } as const
const source = { url: 'https://git.example/notes', ref: '', path: '' }
const older = { image: 'nginx:1.26', commit: '74a2f1c03b9e', at: '2026-12-01T10:00:00.000Z' }
const appLabels = JSON.stringify(
  toAppRecordLabel({ source, type: 'dockerfile', port: 80, versions: [older] }),
)
const databaseLabels = (app: string): string =>
  JSON.stringify(databaseLabel({ engine: 'postgres', app, prefix: 'DB', passwordAs: 'variable', others: [] }))
const appService = `
    image: nginx:1.27
    stop_grace_period: 1s
    deploy: { labels: ${appLabels}, update_config: { monitor: 100ms } }`
const text = `services:
  app: ${appService}
    volumes: [data:/data]
    secrets: [token, notes_db-password]
    configs: [site]
  blog: ${appService}
    volumes: [posts:/data]
  wiki: ${appService}
    volumes: [pages:/data]
  db: { image: 'postgres:17', environment: { POSTGRES_PASSWORD: x }, deploy: { labels: ${databaseLabels(service)} } }
volumes: { data: {}, posts: {}, pages: {} }
secrets: { token: { external: true }, notes_db-password: { external: true } }
configs: { site: { external: true } }
`

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  await runToSuccess(demo, { kind: 'secret.create', name: 'token', data })
  await runToSuccess(demo, { kind: 'secret.create', name: 'notes_db-password', data })
  await runToSuccess(demo, { kind: 'config.create', name: 'site', data })
  const client = clientOf(demo)
  const { connectionId } = demo
  const plan = await client.stacks.plan({
    connectionId,
    stack: 'notes',
    prune: false,
    resolveImage: 'never',
    source: { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] },
  })
  await runToSuccess(demo, { kind: 'stack.deploy', stack: 'notes', plan: plan.id })
  await eventually(async () => {
    const started = (await client.services.list({ connectionId })).filter(
      ({ name, running }) => name.startsWith('notes_') && running === 1,
    )
    expect(started).toHaveLength(4)
  })
}, 120_000)
afterAll(() => demo.close())

it.each<ActionInput>([
  { kind: 'volume.mount', service, name: 'more', target: '/more' },
  { kind: 'volume.unmount', service, target: '/data' },
  { kind: 'secret.rotate', secret: 'token', data },
  { kind: 'config.rotate', config: 'site', data },
  { kind: 'database.add', app: service, engine: 'postgres' },
  { kind: 'database.attach', service: 'notes_db', app: service },
  { kind: 'database.detach', service: 'notes_db' },
  { kind: 'database.remove', service: 'notes_db' },
  { kind: 'app.switch', app: service, image: older.image },
  { kind: 'app.settings', app: service, env: { MODE: 'new' } },
])('refuses $kind without confirmation', async (action) => {
  const dataRisks = [{ service, volumes: ['notes_data'], pin: expect.anything() }]
  expect(await demo.preview(action)).toMatchObject({ dataRisks })
  await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk', details: { dataRisks } })
})

async function deployOf(app: string) {
  const dockerfile = 'FROM nginx'
  const files = [{ path: 'Dockerfile', text: dockerfile }]
  const { id: context } = await clientOf(demo).builds.hold({ origin: { kind: 'files', files } })
  const build = { commit: 'abcdef123456', type: 'dockerfile', dockerfile, port: 80 } as const
  return { kind: 'app.deploy', app, source, context, ...build } as const
}

it('refuses a deploy, an automatic deploy and a canary before they start', async () => {
  const deploy = await deployOf(service)
  const canary = { kind: 'app.beside', app: service, image: older.image } as const
  for (const action of [deploy, { ...deploy, automatic: true }, canary])
    await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk' })
})

it('needs no confirmation for a first deploy, or for changes that pin the app or restart nothing', async () => {
  const volumes = [{ name: 'notes_data', path: '/data' }]
  const actions: ActionInput[] = [
    await deployOf('fresh'),
    { ...(await deployOf(service)), volumes },
    { kind: 'app.settings', app: service, volumes, env: { MODE: 'new' } },
    { kind: 'app.settings', app: service, autoDeploy: true },
  ]
  for (const action of actions) expect(await demo.preview(action)).not.toHaveProperty('dataRisks')
})

it('deploys an app that is constrained to its node, and keeps the constraint and the mount', async () => {
  const deploy = await deployOf('notes_blog')
  const { from = [], to = [] } = (await demo.preview(deploy)).dataRisks?.[0]?.pin ?? {}
  expect(to).toHaveLength(1)
  const changes = [{ field: 'constraints' as const, from, to }]
  await runToSuccess(demo, { kind: 'service.edit', service: deploy.app, changes })
  await demo.run(deploy)
  await eventually(async () => {
    const services = await clientOf(demo).services.list({ connectionId: demo.connectionId })
    expect(services.find(({ name }) => name === deploy.app)).toMatchObject({
      image: expect.stringContaining(deploy.commit),
      constraints: to,
      data: { localVolumes: ['notes_posts'] },
    })
  })
}, 120_000)

it('accepts acceptDataLoss over REST', async () => {
  const host = await startTestHost(demo.app.handlers)
  onTestFinished(() => host.close())
  const post = (body: object) =>
    sendRequest(host, 'POST', '/api/apps/notes_wiki/switch', { commit: older.commit, ...body })
  expect(await post({})).toMatchObject({ status: 409, text: expect.stringContaining('data.atRisk') })
  expect(await post({ acceptDataLoss: true })).toMatchObject({ status: 200 })
}, 120_000)

it('creates the next version of a secret only once the rotation is confirmed', async () => {
  const rotate = { kind: 'secret.rotate', secret: 'token', data } as const
  await expect(demo.run(rotate)).rejects.toMatchObject({ code: 'data.atRisk' })
  const { target } = await demo.run({ ...rotate, acceptDataLoss: true })
  expect(target.name).toBe('token_v2')
})
