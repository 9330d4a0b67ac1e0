// Stops and starts a stack on the demo swarm. See stopStack.lab.ts for Docker's own behavior.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { isStopped, STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { rawService, replicasOf } from '#core/state/read/rawService.ts'

beforeAll(startFastClock)

const stack = 'notes'
const stop = { kind: 'stack.stop', stack } as const
const start = { kind: 'stack.start', stack } as const
const service = (deploy: string, more = ''): string =>
  `{ image: 'nginx:1.27', stop_grace_period: 1s, deploy: { update_config: { monitor: 100ms }, ${deploy} }, ${more} }`
const text = `services:
  web: ${service('replicas: 3')}
  app: ${service('restart_policy: { condition: none }', "volumes: ['data:/data']")}
  agent: ${service('mode: global')}
  cache: { image: 'redis:7', deploy: { update_config: { monitor: 100ms } } }
  cron: ${service('replicas: 0, restart_policy: { condition: none }, labels: { swarmdeck.run-once: "true" }')}
volumes: { data: {} }
`

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-stopped-'))
let demo: LabApp
const on = () => ({ connectionId: demo.connectionId })
const plan = () =>
  clientOf(demo).stacks.plan({
    ...on(),
    stack,
    prune: false,
    resolveImage: 'never',
    pinStorage: false,
    source: { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] },
  })
const read = async (name: string) =>
  rawService.parse(await clientOf(demo).services.inspect({ ...on(), service: `${stack}_${name}` }))
const readReplicas = () =>
  Promise.all(['web', 'app', 'cron'].map(async (name) => replicasOf((await read(name)).Spec)))
const expectHealth = (health: string) =>
  eventually(async () =>
    expect(await clientOf(demo).stacks.get({ ...on(), stack })).toMatchObject({ health }),
  )

async function runAsRule(action: ActionInput) {
  const { automation } = clientOf(demo)
  const when = { kind: 'schedule', words: 'yearly', cron: '0 3 1 1 *', timeZone: 'UTC' } as const
  const { id } = await automation.add({ ...on(), name: 'Nightly', on: true, when, actions: [action] })
  onTestFinished(() => automation.remove({ id }))
  return automation.run({ id, waitSeconds: 600 })
}

beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
  const place = { kind: 'folder', path: folder } as const
  await clientOf(demo).backups.saveDestination({ name: 'disk', place, isNew: true })
  await runToSuccess(demo, { kind: 'stack.deploy', stack, plan: (await plan()).id })
}, 60_000)
afterAll(async () => {
  await demo.close()
  rmSync(folder, { recursive: true })
})

describe('a stopped stack', () => {
  beforeAll(async () => {
    // The demo engine keeps a volume without its task only if the volume has been listed.
    await demo.preview({ kind: 'backup.create', sources: [], stack, destination: 'disk' })
    await runToSuccess(demo, stop)
    await expectHealth('stopped')
  }, 60_000)

  it('is neither a problem nor drift, and exports with its own settings', async () => {
    const { cluster, stacks } = clientOf(demo)
    const { members } = await stacks.get({ ...on(), stack })
    expect(members.map(({ health, reason }) => [health, reason])).toEqual(
      members.map(() => ['stopped', null]),
    )
    const { reasons } = await cluster.health(on())
    expect(reasons.filter(({ link }) => link?.name.startsWith(stack))).toEqual([])
    expect((await stacks.drift({ ...on(), stack })).services).toEqual([])
    const exported = JSON.stringify(await stacks.export({ ...on(), stack }))
    expect(exported).toContain('replicas: 3')
    expect(exported).not.toContain('swarmdeck.stopped')
  })

  it.each<ActionInput>([
    { kind: 'service.scale', service: 'notes_web', replicas: 2 },
    { kind: 'service.restart', service: 'notes_cron' },
    { kind: 'service.image', service: 'notes_agent', image: 'nginx:1.28' },
    { kind: 'stack.deployNewest', stack },
    { kind: 'backup.create', sources: [{ kind: 'database', service: 'notes_cache' }], destination: 'disk' },
  ])('makes a rule skip $kind', async (action) => {
    expect(await runAsRule(action)).toMatchObject({
      outcome: 'skipped',
      code: 'stackStopped',
      detail: 'The stack notes is stopped.',
    })
    expect(await readReplicas()).toEqual([0, 0, 0])
  })

  it('cannot be started by a rule', async () => {
    await expect(runAsRule(start)).rejects.toMatchObject({ code: 'input.invalid' })
  })

  it('is backed up by a rule that stops services, and stays stopped', async () => {
    const run = await runAsRule({
      kind: 'backup.create',
      sources: [],
      stack,
      destination: 'disk',
      meanwhile: 'stop',
    })
    expect(run).toMatchObject({ outcome: 'done', detail: expect.stringContaining('Backed up notes_data') })
    expect(await readReplicas()).toEqual([0, 0, 0])
  })

  it('stays stopped after a change to a global service', async () => {
    const edit = { kind: 'service.edit', service: 'notes_agent' } as const
    await runToSuccess(demo, { ...edit, changes: [{ field: 'env', name: 'A', to: '1' }] })
    expect((await read('agent')).Spec.TaskTemplate.Placement?.Constraints).toEqual([STOPPED_CONSTRAINT])
    await runToSuccess(demo, { ...edit, changes: [{ field: 'env', name: 'A', to: null }] })
  })

  it('is started by a manual deploy, whose plan says so', async () => {
    const { id, findings, items } = await plan()
    expect(findings.map(({ message }) => message)).toContain('notes is stopped and will start.')
    expect(items.find(({ name }) => name === 'notes_web')).toMatchObject({ fields: [], tasks: 3 })
    await runToSuccess(demo, { kind: 'stack.deploy', stack, plan: id })
    expect(await readReplicas()).toEqual([3, 1, 0])
    expect((await clientOf(demo).services.list(on())).filter(isStopped)).toEqual([])
  }, 60_000)
})

it('keeps the replica counts through a second stop', async () => {
  await runToSuccess(demo, stop)
  expect((await runToSuccess(demo, stop)).undo).toBeNull()
  expect((await runToSuccess(demo, start)).undo).toEqual(stop)
  expect(await readReplicas()).toEqual([3, 1, 0])
}, 60_000)

it('starts only the service that a user scales, and can stop or start the rest', async () => {
  await runToSuccess(demo, stop)
  await expectHealth('stopped')
  const scale = { kind: 'service.scale', service: 'notes_web', replicas: 2 } as const
  expect((await demo.preview(scale)).consequences).toContainEqual(
    expect.objectContaining({ tone: 'warn', text: 'notes is stopped. Only notes_web will start.' }),
  )
  await runToSuccess(demo, scale)
  expect((await read('web')).Spec['Labels']).not.toHaveProperty(['swarmdeck.stopped'])
  await runToSuccess(demo, stop)
  await runToSuccess(demo, { ...scale, service: 'notes_app', replicas: 1 })
  await runToSuccess(demo, start)
  expect(await readReplicas()).toEqual([2, 1, 0])
}, 60_000)

it('is not started by the end of a backup that was running during the stop', async () => {
  const backup = await demo.run({
    kind: 'backup.create',
    sources: [],
    stack,
    destination: 'disk',
    meanwhile: 'stop',
  })
  await expect
    .poll(async () => replicasOf((await read('app')).Spec), { interval: 5, timeout: 30_000 })
    .toBe(0)
  await runToSuccess(demo, stop)
  await demo.until(backup, ({ state }) => state !== 'running')
  expect(await readReplicas()).toEqual([0, 0, 0])
  await runToSuccess(demo, start)
  expect(await readReplicas()).toEqual([2, 1, 0])
  expect((await read('app')).Spec.TaskTemplate.Placement?.Constraints ?? []).toEqual([])
}, 60_000)

it('does not start with the old copy of data that was moved while it was stopped', async () => {
  const tasks = await clientOf(demo).services.tasks({ ...on(), service: 'notes_app' })
  const from = tasks.find(({ phase }) => phase === 'running')?.nodeId
  const to = (await clientOf(demo).nodes.list(on())).find(({ id }) => id !== from)?.id ?? ''
  await runToSuccess(demo, stop)
  await expectHealth('stopped')
  await runToSuccess(demo, { kind: 'service.move', service: 'notes_app', node: to })
  const changes = [{ field: 'constraints' as const, to: [] }]
  await runToSuccess(demo, { kind: 'service.edit', service: 'notes_app', changes, acceptDataLoss: true })
  await expect(demo.run(start)).rejects.toMatchObject({ code: 'data.atRisk' })
}, 60_000)
