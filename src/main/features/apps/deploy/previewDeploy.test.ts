import { fakeHost } from '#testing/docker/fakeHost.ts'
import { afterEach, expect, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { proxySettings } from '#shared/model/apps/proxy.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { proxyLabels } from '#shared/network/proxyService.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { engineAt, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { contextFromFiles } from '../../images/buildContext.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { byId, manager, nodeOf, serviceOf } from '#testing/services/swarmFixtures.ts'
import { withMissingArgHint } from '../build/buildVersion.ts'
import { planDeploy, withStageHint } from './planDeploy.ts'
import { previewDeploy } from './previewDeploy.ts'

const deployAction = (overrides: Readonly<Record<string, unknown>>) => {
  const parsed = action.parse({
    kind: 'app.deploy',
    app: 'returns',
    source: { url: 'https://git.lab/returns.git', ref: 'main' },
    context: 'held',
    commit: 'a'.repeat(40),
    type: 'nodejs',
    dockerfile: 'FROM node\n',
    port: 3000,
    autoDeploy: true,
    env: { GREETING: 'hello' },
    address: { domains: ['returns.lab'] },
    ...overrides,
  })
  if (parsed.kind !== 'app.deploy') throw new Error('expected an app.deploy action')
  return parsed
}
function createTools(services: Service[], unreached: string[] = []) {
  const state = {
    ...emptyClusterState({ state: 'idle' }),
    nodes: byId([manager('node1'), nodeOf('node2')]),
    services: byId(services),
  }
  return toolsWith({
    clusterState: async () => state,
    context: () => contextFromFiles([{ path: 'server.js', text: '', encoding: 'utf8' }]),
    logins: async () => null,
    unreachableNodes: () => new Set(unreached),
  })
}
const { signal } = new AbortController()
const preview = (
  overrides: Readonly<Record<string, unknown>> = {},
  engine = engineAt('/nowhere'),
  services: Service[] = [],
  unreached: string[] = [],
) => previewDeploy(engine, deployAction(overrides), createTools(services, unreached), signal)

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

test.each([
  [['id-node1', 'id-node2'], 'node2'],
  [['id-node1'], 'node1'],
])('without metrics, a new app that can reach %j is built on %s', async (reachable, hostname) => {
  fake = await fakeEngine(() => ({ body: [] }))
  const host = { ...fakeHost({ engine: fake.engine }), listen: () => Promise.reject(new Error('unused')) }
  const nodeHost = async (id: string) =>
    reachable.includes(id) ? host : Promise.reject(new Error('refused'))
  const action = deployAction({ address: { domains: [] } })
  const plan = await planDeploy(fake.engine, action, { ...createTools([]), nodeHost }, signal)
  expect(plan.builder.node.hostname).toBe(hostname)
})

test('a domain requires Traefik, which is set up first if its settings are provided', async () => {
  await expect(preview()).rejects.toThrow('Cannot route returns.lab')
  const { consequences, commands } = await preview({
    proxy: { node: 'node1', email: 'ops@lab.example' },
    saveDockerfile: true,
  })
  expect(consequences.map(({ text }) => text)).toEqual([
    'The Dockerfile will be committed to main.',
    'Traefik will start on node1 and use ports 80 and 443.',
    expect.stringContaining('will build the image from 2 files'),
    '2 nodes will receive the image over SSH.',
    'returns will start with 2 tasks.',
    'Traefik will route returns.lab to the app.',
    'New commits on main will be deployed automatically.',
  ])
  const create = commands?.at(-1)
  expect(create).toMatch(/^docker service create --name returns .*--network traefik /)
  expect(create).toContain('Host(`returns.lab`)')
  expect(create).not.toContain('hello')
})

test('lists the build arguments and the stage, and names the stage in errors', async () => {
  const dockerfile = 'FROM x AS production\nARG GREETING\nFROM production AS dev\n'
  const { consequences, commands } = await preview({
    type: 'dockerfile',
    dockerfile,
    address: { domains: [] },
  })
  expect(consequences).toContainEqual(
    expect.objectContaining({ text: 'GREETING will be passed to the build.' }),
  )
  expect(consequences[0]?.detail).toContain('The build target is the Dockerfile stage production')
  expect(commands?.[1]).toContain('--target production --build-arg GREETING')
  const plan = { action: { ...deployAction({}), type: 'dockerfile', dockerfile }, target: '' } as const
  expect(withStageHint(new AppError('engine.failed', 'Nothing listens on port 80.'), plan)).toMatchObject({
    message: 'Nothing listens on port 80. The image was built from the Dockerfile stage dev.',
    hint: expect.stringContaining('production'),
  })
})

test('rejects a published port that another service uses before building', async () => {
  const overrides = { address: { domains: [] }, publishedPort: 8080 }
  const { consequences, commands } = await preview(overrides)
  expect(consequences.map(({ text }) => text)).toContain(
    'The app will be reachable on every node at port 8080.',
  )
  expect(commands?.at(-1)).toContain('--publish 8080:3000')
  const ports: Service['ports'] = [{ published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' }]
  await expect(preview(overrides, undefined, [serviceOf('web', { ports })])).rejects.toMatchObject({
    field: 'publishedPort',
    message: expect.stringContaining('port 8080/tcp is already used by web'),
  })
})

test('suggests an ARG if the build fails because of a missing variable', () => {
  const failure = new AppError('build.failed', 'Step 5/6 failed: Invalid environment variables.', {
    hint: 'Its last output: DATABASE_URL: Required',
  })
  expect(withMissingArgHint(failure, ['HOST', 'DATABASE_URL'])).toMatchObject({
    hint: expect.stringMatching(/^DATABASE_URL is not passed to the build\..*“ARG DATABASE_URL”/),
  })
  expect(withMissingArgHint(failure, ['API_URL'])).toBe(failure)
})

test('only nodes that can be reached get the image', async () => {
  const { consequences } = await preview({ address: { domains: [] } }, undefined, [], ['id-node2'])
  expect(consequences.map(({ text }) => text)).toEqual(
    expect.arrayContaining(['1 node will have the image.', 'No tasks will start on node2.']),
  )
})

test("a new app defaults to a subdomain of Traefik's base domain", async () => {
  const settings = { node: 'node1', email: 'ops@lab.example', domain: 'apps.lab' }
  const labels = proxyLabels(proxySettings.parse(settings))
  const traefik = serviceOf('traefik', { image: 'traefik:v3.7.9', labels })
  const ContainerSpec = { Image: traefik.image, Args: ['--providers.swarm.network=traefik'] }
  const body = {
    ID: traefik.id,
    Version: { Index: 1 },
    Spec: { Name: 'traefik', Mode: {}, TaskTemplate: { ContainerSpec } },
  }
  fake = await fakeEngine(({ path }) => (path === `/services/${traefik.id}` ? { body } : undefined))
  const consequenceTexts = async (overrides: object) =>
    (await preview({ address: undefined, ...overrides }, fake?.engine, [traefik])).consequences.map(
      ({ text }) => text,
    )
  expect(await consequenceTexts({})).toContain('Traefik will route returns.apps.lab to the app.')
  expect(await consequenceTexts({ domain: '' })).toContain(
    'The app will be reachable on every node at a published port.',
  )
})

test("an app can join only the swarm's overlay networks", async () => {
  const swarm = { Scope: 'swarm', Driver: 'overlay' }
  const body = [
    { Id: 'n1', Name: 'shop_backend', ...swarm },
    { Id: 'n2', Name: 'ingress', Ingress: true, ...swarm },
    { Id: 'n3', Name: 'bridge', Scope: 'local', Driver: 'bridge' },
  ]
  fake = await fakeEngine(({ path }) => (path === '/networks' ? { body } : undefined))
  const { engine } = fake
  const previewWithNetworks = (...networks: string[]) =>
    preview({ address: { domains: [] }, networks }, engine)
  const { consequences, commands } = await previewWithNetworks('shop_backend')
  expect(consequences.map(({ text }) => text)).toContain('returns will be attached to shop_backend.')
  expect(commands?.at(-1)).toContain('--network shop_backend')
  for (const [name, message] of [
    ['gone', 'There is no network named gone in this swarm.'],
    ['ingress', 'ingress only carries traffic for published ports'],
    ['bridge', 'bridge is local to one node.'],
  ] as const)
    await expect(previewWithNetworks('shop_backend', name)).rejects.toMatchObject({
      field: 'networks',
      message: expect.stringContaining(message),
    })
})

test('a preview environment inherits the middlewares of its app', async () => {
  const parent = {
    ...serviceOf('shop'),
    labels: { 'traefik.http.routers.shop.middlewares': 'office-only@file' },
  }
  fake = await fakeEngine(() => ({ body: [] }))
  const input = {
    preview: { of: 'shop', branch: 'search', pullRequest: null, isFork: false },
    proxy: { node: 'node1', email: 'ops@lab.example' },
  }
  const { labels } = await planDeploy(fake.engine, deployAction(input), createTools([parent]), signal)
  expect(labels).toMatchObject({ 'traefik.http.routers.returns.middlewares': 'office-only@file' })
})

test.each([false, true])('a preview gets its app’s build secrets unless it is a fork: %s', async (isFork) => {
  fake = await fakeEngine(() => ({ body: [] }))
  const tools = createTools([serviceOf('shop')])
  const secrets = { NPM_TOKEN: 'private' }
  const buildSecrets = { ...tools.buildSecrets, get: (app: string) => (app === 'shop' ? secrets : {}) }
  const input = {
    preview: { of: 'shop', branch: 'search', pullRequest: null, isFork },
    address: { domains: [] },
  }
  const plan = await planDeploy(fake.engine, deployAction(input), { ...tools, buildSecrets }, signal)
  expect(plan.storedSecrets).toEqual(isFork ? {} : secrets)
})

test.each([
  ['docker-desktop', {}, 30_001],
  ['docker-desktop', { publishedPort: 8080 }, 8080],
  ['node1', {}, undefined],
])('a new app on %s with %j requests the port %s', async (hostname, input, port) => {
  const other = serviceOf('other', {
    ports: [{ published: 30_000, target: 80, protocol: 'tcp', mode: 'ingress' }],
  })
  const tools = createTools([other])
  const state = { ...(await tools.clusterState(signal)), nodes: byId([manager(hostname)]) }
  const action = deployAction({ address: { domains: [] }, ...input })
  const plan = await planDeploy(
    engineAt('/nowhere'),
    action,
    { ...tools, clusterState: async () => state },
    signal,
  )
  expect(plan.action.publishedPort).toBe(port)
})
