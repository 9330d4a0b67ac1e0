// Tests updating a service that has a local volume but no placement constraint, on the demo swarm. See
// actionGuard.lab.ts for a real swarm, and hazards.integration.test.ts for the changes that are refused.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { rawService } from '#core/state/read/rawService.ts'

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
    pinStorage: false,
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

const read = async (name: string) => {
  const found = await clientOf(demo).services.inspect({ connectionId: demo.connectionId, service: name })
  return rawService.parse(found)
}
const nodesOf = async (name: string) => {
  const tasks = await clientOf(demo).services.tasks({ connectionId: demo.connectionId, service: name })
  return new Set(tasks.map(({ nodeId }) => nodeId))
}

it.each<ActionInput>([
  { kind: 'service.edit', service, changes: [{ field: 'env', name: 'A', to: '1' }] },
  { kind: 'volume.mount', service, name: 'more', target: '/more' },
  { kind: 'volume.unmount', service, target: '/more' },
  { kind: 'secret.rotate', secret: 'token', data },
  { kind: 'config.rotate', config: 'site', data },
  { kind: 'database.detach', service: 'notes_db' },
  { kind: 'app.settings', app: service, env: { MODE: 'new' } },
  { kind: 'service.rollback', service },
])(
  'keeps the service on its node during $kind',
  async (action) => {
    const { consequences, dataRisks } = await demo.preview(action)
    expect(dataRisks).toBeUndefined()
    expect(consequences).toContainEqual(
      expect.objectContaining({ text: expect.stringContaining('where its data is') }),
    )
    await runToSuccess(demo, action)
    const { Spec, PreviousSpec } = await read(service)
    expect(PreviousSpec?.TaskTemplate.Placement?.Constraints).toContainEqual(
      expect.stringMatching(/^node\.id==/),
    )
    expect(Spec.TaskTemplate.Placement?.Constraints ?? []).toEqual([])
    expect((await nodesOf(service)).size).toBe(1)
  },
  60_000,
)

it('updates the image over REST, and can roll back twice', async () => {
  const host = await startTestHost(demo.app.handlers)
  onTestFinished(() => host.close())
  const name = 'notes_wiki'
  const imageOf = async () => (await read(name)).Spec.TaskTemplate.ContainerSpec?.Image
  const response = await sendRequest(host, 'PUT', `/api/swarm/services/${name}/image?wait=60`, {
    image: 'nginx:1.28',
  })
  expect(response).toMatchObject({ status: 200 })
  await runToSuccess(demo, { kind: 'service.rollback', service: name })
  expect(await imageOf()).toBe('nginx:1.27')
  await runToSuccess(demo, { kind: 'service.rollback', service: name })
  expect(await imageOf()).toMatch(/^nginx:1.28@/)
  expect((await read(name)).Spec.TaskTemplate.Placement?.Constraints ?? []).toEqual([])
  expect((await nodesOf(name)).size).toBe(1)
}, 120_000)

it('says that Docker cannot roll an update back, until the offered constraint is added', async () => {
  const update = (image: string) => demo.runToEnd({ kind: 'service.image', service: 'notes_wiki', image })
  expect((await demo.runToEnd({ kind: 'service.restart', service: 'notes_wiki' })).advice).toBeUndefined()
  const { advice, log } = await update('nginx:1.29')
  expect(JSON.stringify(log)).toContain('docker service rollback')
  const pin = advice?.[0]?.offer?.action ?? expect.unreachable()
  expect(JSON.stringify(await demo.preview(pin))).toContain('new revision of notes')
  await runToSuccess(demo, pin)
  expect((await update('nginx:1.30')).advice).toBeUndefined()
}, 120_000)

async function deployOf(app: string) {
  const dockerfile = 'FROM nginx'
  const files = [{ path: 'Dockerfile', text: dockerfile }]
  const { id: context } = await clientOf(demo).builds.hold({ origin: { kind: 'files', files } })
  const build = { commit: 'abcdef123456', type: 'dockerfile', dockerfile, port: 80 } as const
  return { kind: 'app.deploy', app, source, context, ...build } as const
}

it('refuses a canary, which a constraint on the app would not hold', async () => {
  const canaries: ActionInput[] = [
    { ...(await deployOf(service)), blueGreen: true },
    { kind: 'app.beside', app: service, image: older.image },
  ]
  for (const action of canaries) await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk' })
})

it('deploys an app on the node that has its data, and stops the old task first', async () => {
  const changes = [{ field: 'update.order' as const, to: 'start-first' as const }]
  await runToSuccess(demo, { kind: 'service.edit', service: 'notes_blog', changes })
  const deploy = await deployOf('notes_blog')
  await demo.run(deploy)
  await eventually(async () =>
    expect((await read(deploy.app)).Spec).toMatchObject({
      TaskTemplate: {
        ContainerSpec: { Image: expect.stringContaining(deploy.commit) },
        Placement: { Constraints: expect.arrayContaining([expect.stringMatching(/^node\.id==/)]) },
      },
      UpdateConfig: { Order: 'stop-first' },
    }),
  )
}, 120_000)
