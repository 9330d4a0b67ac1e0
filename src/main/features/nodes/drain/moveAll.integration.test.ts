// Runs a drain with `moveTo` in the whole app, on the demo swarm.
import { afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { mayRepeat } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess, toSource } from '#testing/storage/volumeMigrationFixture.ts'
import * as images from '../../storage/moveService/preloadImages.ts'

beforeAll(startFastClock)

let demo: LabApp
beforeEach(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
    false,
  )
})
afterEach(() => demo.close())

const moveAll = { kind: 'node.drain', node: 'demo-node2', moveTo: 'demo-node3' } as const
const PINNED = 'placement: { constraints: [node.hostname == demo-node2] }'
const service = (fields: string, deploy = PINNED, image = 'nginx:1.27') =>
  `{ image: '${image}', ${fields}, deploy: { update_config: { monitor: 100ms }, ${deploy} } }`

async function deploy(services: Record<string, string>) {
  const lines = Object.entries(services).map(([name, text]) => `  ${name}: ${text}\n`)
  const source = toSource(`services:\n${lines.join('')}volumes: { aa: {}, bb: {}, cc: {} }`)
  const { connectionId } = demo
  const request = { connectionId, stack: 's', prune: false, resolveImage: 'never', source } as const
  const plan = await clientOf(demo).stacks.plan(request)
  await runToSuccess(demo, { kind: 'stack.deploy', stack: 's', plan: plan.id })
}

const readAvailability = async () =>
  (await clientOf(demo).nodes.list({ connectionId: demo.connectionId })).find(
    ({ hostname }) => hostname === moveAll.node,
  )?.availability

it('moves each group once, and continues after a failure', async () => {
  await deploy({
    app: service('volumes: [aa:/data]'),
    worker: service('volumes: [aa:/data]'),
    wiki: service('volumes: [bb:/data]'),
    agent: service('volumes: [/var/run/docker.sock:/var/run/docker.sock]', 'mode: global'),
  })
  const preview = await demo.preview(moveAll)
  expect(preview.services?.map(({ name }) => name)).toEqual(['s_app, s_worker', 's_wiki'])
  expect(preview).toMatchObject({ confirm: 'Move 3 services and drain', consequences: [] })

  const { preloadImages } = images
  vi.spyOn(images, 'preloadImages')
    .mockImplementationOnce(preloadImages)
    .mockRejectedValueOnce(new AppError('operation.failed', 'The disk is full.'))
  const failed = await demo.runToEnd(moveAll)
  expect(failed.error?.message).toMatch(/The disk is full.*Moved s_app and s_worker to demo-node3/)
  expect(await readAvailability()).toBe('active')

  const { steps } = await runToSuccess(demo, moveAll)
  expect(steps.map(({ title }) => title)).toEqual(['Move s_wiki to demo-node3', 'Drain demo-node2'])
  expect(await readAvailability()).toBe('drain')
})

it('says what the remaining services need, moves the others, and does not drain', async () => {
  await deploy({
    proxy: service('volumes: [aa:/certs]', PINNED, 'traefik:v3.7'),
    certs: service('volumes: [aa:/certs:ro]'),
    socket: service('volumes: [/var/run/docker.sock:/var/run/docker.sock]'),
    mail: service('ports: [{ target: 25, published: 25, mode: host }]'),
    pinned: service('init: true'),
    stopped: service('volumes: [cc:/data]', `replicas: 0, ${PINNED}`),
    wiki: service('volumes: [bb:/data]'),
  })
  const { consequences, confirm } = await demo.preview(moveAll)
  expect(
    Object.fromEntries(consequences.flatMap((each) => (each.service ? [[each.service, each.detail]] : []))),
  ).toEqual({
    s_proxy: expect.stringContaining('is a proxy'),
    s_certs: expect.stringContaining('shares data with s_proxy'),
    s_socket: expect.stringContaining('Docker socket'),
    s_mail: expect.stringContaining('host port'),
    s_stopped: expect.stringContaining('data was not found'),
    s_pinned: expect.stringContaining('placement'),
  })
  expect(confirm).toBe('Move 1 service')
  const { error } = await demo.runToEnd(moveAll)
  expect(error?.message).toMatch(/cannot be drained yet.*Moved s_wiki to demo-node3/)
  expect(await readAvailability()).toBe('active')
  expect((await demo.preview(moveAll)).refusal?.code).toBe('engine.conflict')
})

it('stops the running move, and does not drain', async () => {
  await deploy({ wiki: service('volumes: [bb:/data]') })
  const preload = vi
    .spyOn(images, 'preloadImages')
    .mockImplementation(
      (...[, , , , signal]) =>
        new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('Stopped')))),
    )
  const operation = await demo.run(moveAll)
  await expect.poll(() => preload.mock.calls.length, { timeout: 30_000 }).toBe(1)
  const stopped = await demo.stop(operation)
  expect(stopped.state).toBe('stopped')
  expect(stopped.steps[0]?.detail).toContain('Nothing was moved')
  expect(await readAvailability()).toBe('active')
})

it('refuses a node that cannot take over', async () => {
  await runToSuccess(demo, { kind: 'node.availability', node: 'demo-node3', availability: 'pause' })
  for (const moveTo of ['demo-node2', 'demo-node3'])
    await expect(demo.run({ ...moveAll, moveTo })).rejects.toMatchObject({ field: 'moveTo' })
})

it('cannot be saved in a rule', () => {
  expect([mayRepeat(moveAll), mayRepeat({ ...moveAll, moveTo: undefined })]).toEqual([false, true])
})
