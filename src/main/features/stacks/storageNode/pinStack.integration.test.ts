import { afterAll, beforeAll, expect, it } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { serviceChange } from '#shared/services/serviceChange.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { testStack } from '#testing/stacks/testStack.ts'

let app: TestApp
let connectionId: string
beforeAll(startFastClock)
beforeAll(async () => {
  app = await testApp()
  const draft = { name: 'demo', readOnly: false, endpoint: { kind: 'demo', nodes: 3, services: 1 } } as const
  connectionId = (await app.handlers.connections.add(draft, app.context)).id
})
afterAll(() => app.close())

const file =
  'volumes: {data: }\nservices:\n  web:\n    image: nginx:1.27 # latest\n    volumes: [data:/data]\n'
const toSource = (text: string) => stackSource.parse({ files: [{ path: 'c.yml', text }], compose: ['c.yml'] })
const planInWindow = (stack: string, text = file) =>
  app.handlers.stacks.plan(
    {
      connectionId,
      stack,
      source: toSource(text),
      prune: false,
      resolveImage: 'always',
      prepareStorage: true,
    },
    app.context,
  )

it('saves the pin in the file, and keeps it if the original is pasted again', async () => {
  const stack = testStack(app, connectionId, 'notes')
  const plan = await planInWindow('notes')
  expect(plan.findings).toEqual([])
  expect(plan.storage?.[0]?.nodes[0]?.free).toBeGreaterThan(0)
  await stack.run({ kind: 'stack.deploy', stack: 'notes', plan: plan.id })
  const saved = await stack.savedText()
  expect(saved).toBe(
    `${file}    deploy:\n      placement:\n        constraints:\n          - node.hostname==${plan.storage?.[0]?.nodes[0]?.hostname}\n`,
  )
  expect((await planInWindow('notes', saved)).storage).toEqual([])
  const again = await planInWindow('notes')
  expect([...again.findings, ...again.items.filter(({ verb }) => verb !== 'leave')]).toEqual([])
})

it('only warns a script that turns pins off', async () => {
  const plan = await testStack(app, connectionId, 'script').plan(toSource(file))
  expect([plan.storage, plan.findings]).toMatchObject([undefined, [{ code: 'plan.dataStays' }]])
})

it('keeps a running service’s pin in a script’s deploy and in a rollback, while it has that data', async () => {
  const stack = testStack(app, connectionId, 'pipeline')
  await stack.deploy(toSource(file))
  const [first] = await stack.revisions()
  const readService = async () =>
    (await app.handlers.services.list({ connectionId }, app.context)).find(
      ({ name }) => name === 'pipeline_web',
    )
  const tasks = await app.handlers.services.tasks({ connectionId, service: 'pipeline_web' }, app.context)
  const node = tasks[0]?.nodeId ?? ''
  await stack.run({ kind: 'service.pin', pins: [{ service: 'pipeline_web', node }] })
  const constraints = (await readService())?.constraints
  expect(constraints).toHaveLength(1)

  const listCodes = async (text: string) =>
    (await stack.plan(toSource(text))).findings.map(({ code }) => code)
  expect(await listCodes(file)).toEqual(['plan.pinKept'])
  expect(await listCodes(file.replace('[data:/data]', '[]'))).not.toContain('plan.pinKept')
  expect(await listCodes(file.replaceAll('data:', 'other:'))).not.toContain('plan.pinKept')
  for (const rule of ['replicas: 2', 'placement: {constraints: [node.labels.a==b]}'])
    expect(await listCodes(`${file}    deploy: {${rule}}\n`)).not.toContain('plan.pinKept')

  await stack.deploy(toSource(file.replace('1.27', '1.28')))
  expect(await readService()).toMatchObject({ constraints, image: expect.stringContaining('1.28') })
  await stack.run({ kind: 'stack.restore', stack: 'pipeline', revision: first?.id ?? '' })
  expect(await readService()).toMatchObject({ constraints, image: expect.stringContaining('1.27') })

  await stack.run({ kind: 'node.drain', node, acceptDataLoss: true })
  expect(await listCodes(file)).not.toContain('plan.pinKept')
  await stack.run({ kind: 'node.availability', node, availability: 'active' })
})

it('reports the line numbers of the editor', async () => {
  const { findings } = await planInWindow(
    'lines',
    `${file}  other:\n    image: nginx:1.27\n    user: $UNSET\n`,
  )
  expect(findings).toMatchObject([{ place: { line: 8 } }])
})

it('blocks the deploy if the file cannot take the pin that the plan shows', async () => {
  const text = `${file}    deploy: {placement: {constraints: &c []}}\n    dns: *c\n`
  expect(await planInWindow('odd', text)).toMatchObject({ blocked: true })
})

it('pins a service that gets its first volume in the form, and lets the user remove the pin', async () => {
  const stack = testStack(app, connectionId, 'form')
  await stack.deploy(toSource('services: {web: {image: "nginx:1.27"}}'))
  const service = 'form_web'
  const choose = (change: unknown) =>
    app.handlers.stacks.planStorage(
      { connectionId, form: { service, changes: [serviceChange.parse(change)] } },
      app.context,
    )
  const mounts = serviceChange.parse({
    field: 'mounts',
    to: [{ type: 'volume', source: 'pages', target: '/data' }],
  })
  const pin = (await choose(mounts))?.constraint ?? ''
  await stack.run({
    kind: 'service.edit',
    service,
    changes: [mounts, { field: 'constraints', to: [pin] }],
    stackFile: true,
  })
  expect(await stack.savedText()).toContain('node.hostname==')
  expect(await choose({ field: 'constraints', to: [] })).toBeNull()
})
