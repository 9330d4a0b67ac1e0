// Actions that restart an unpinned service with a local volume, on the demo swarm. dataGuard.lab.ts uses a real swarm.
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { ActionInput } from '../../shared/actions/index.ts'
import { eventually } from '../live/lab/eventually.ts'
import { clientOf, runToSuccess } from '../storage/migrationFixture.ts'
import { appAt, type LabApp } from './labApp.ts'

const service = 'notes_app'
const data = { from: 'text', text: 'new' } as const
const text = `services:
  app:
    image: nginx:1.27
    stop_grace_period: 1s
    volumes: [data:/data]
    secrets: [token]
    configs: [site]
    deploy: { labels: { swarmdeck.app: '{}' }, update_config: { monitor: 100ms } }
volumes: { data: {} }
secrets: { token: { external: true } }
configs: { site: { external: true } }
`

let demo: LabApp
beforeAll(async () => {
  demo = await appAt(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  await runToSuccess(demo, { kind: 'secret.create', name: 'token', data })
  await runToSuccess(demo, { kind: 'config.create', name: 'site', data })
  const client = clientOf(demo)
  const { connectionId } = demo
  const source = { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] }
  const plan = await client.stacks.plan({
    connectionId,
    stack: 'notes',
    prune: false,
    resolveImage: 'never',
    source,
  })
  await runToSuccess(demo, { kind: 'stack.deploy', stack: 'notes', plan: plan.id })
  await eventually(async () =>
    expect(await client.services.list({ connectionId })).toContainEqual(
      expect.objectContaining({ name: service, running: 1 }),
    ),
  )
}, 120_000)
afterAll(() => demo.close())

it.each<ActionInput>([
  { kind: 'volume.mount', service, name: 'more', target: '/more' },
  { kind: 'volume.unmount', service, target: '/data' },
  { kind: 'secret.rotate', secret: 'token', data },
  { kind: 'config.rotate', config: 'site', data },
  { kind: 'database.add', app: service, engine: 'postgres' },
])('refuses $kind without confirmation', async (action) => {
  const dataRisks = [{ service, volumes: ['notes_data'], pin: expect.anything() }]
  expect(await demo.preview(action)).toMatchObject({ dataRisks })
  await expect(demo.run(action)).rejects.toMatchObject({ code: 'data.atRisk', details: { dataRisks } })
})

it('creates the next version of a secret only once the rotation is confirmed', async () => {
  const rotate = { kind: 'secret.rotate', secret: 'token', data } as const
  await expect(demo.run(rotate)).rejects.toMatchObject({ code: 'data.atRisk' })
  const { target } = await demo.run({ ...rotate, acceptDataLoss: true })
  expect(target.name).toBe('token_v2')
})
