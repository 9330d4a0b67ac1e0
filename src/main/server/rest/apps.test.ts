// Tests how each app route converts its request body to an action.
import { afterEach, expect, it } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { routes } from './routes.ts'

const shop = {
  name: 'shop',
  source: { url: 'https://git.example/shop', ref: 'main', path: '' },
  type: 'nodejs',
  port: 3000,
  versions: [{ image: 'shop@sha256:1', commit: '74a2f1c03b9e' }],
  url: 'https://shop.example',
}
const detected = {
  plan: { type: 'nodejs', port: 3000, dockerfile: 'FROM node:24' },
  commit: 'b09e3d4a7f15',
  subject: 'Recommendations',
  context: 'held',
}

/** If set, running the action throws this error. */
let runError: AppError | null = null
afterEach(() => {
  runError = null
})

const calls: Record<'looks' | 'lookUps', unknown[]> = { looks: [], lookUps: [] }

/** Calls a route and returns the action that it ran. */
async function actionOf(
  method: string,
  path: string,
  body: Readonly<Record<string, unknown>>,
): Promise<unknown> {
  let action: unknown
  calls.looks = []
  calls.lookUps = []
  const operation = sampleOperation({ state: 'converged' })
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { list: async () => [{ id: 'only' }] },
    apps: {
      list: async () => [shop],
      look: async (input: unknown) => {
        calls.looks.push(input)
        return detected
      },
      lookUp: async (input: unknown) => void calls.lookUps.push(input),
    },
    actions: {
      run: async (input: { readonly action: unknown }) => {
        if (runError !== null) throw runError
        ;({ action } = input)
        return operation
      },
      get: async () => operation,
    },
  } as unknown as Client
  const route = routes.find((each) => each.method === method && each.path === path)
  if (route === undefined) throw new Error(`no route ${method} ${path}`)
  const signal = new AbortController().signal
  await route.run({ client, body, query: new URLSearchParams(), param: () => 'shop', signal })
  return action
}

it('POST /create deploys the repository with the requested options', async () => {
  const body = {
    app_name: 'my-app',
    github_url: 'https://git.example/my-app',
    auto_deploy: true,
    before: 'migrate',
    registry: 'registry.example/shop',
    volumes: [{ name: 'uploads', path: '/data' }],
    networks: ['shop_backend'],
    memory_limit: 268_435_456,
    health_check: '/healthz',
  }
  expect(await actionOf('POST', '/create', body)).toMatchObject({
    kind: 'app.deploy',
    app: 'my-app',
    context: 'held',
    commit: detected.commit,
    dockerfile: 'FROM node:24',
    port: 3000,
    autoDeploy: true,
    before: 'migrate',
    registry: 'registry.example/shop',
    volumes: [{ name: 'uploads', path: '/data' }],
    networks: ['shop_backend'],
    memoryLimit: 268_435_456,
    healthCheck: '/healthz',
  })
})

it.each([
  ['POST', '/remove', { app_name: 'shop' }, { kind: 'app.remove', app: 'shop' }],
  ['DELETE', '/api/apps/:app', {}, { kind: 'app.remove', app: 'shop' }],
  ['POST', '/api/apps/:app/switch', { commit: '74a2f1c' }, { kind: 'app.switch', image: 'shop@sha256:1' }],
  ['POST', '/api/apps/:app/beside', { commit: '74a2f1c' }, { kind: 'app.beside', image: 'shop@sha256:1' }],
  ['POST', '/api/apps/:app/share', { percent: 10 }, { kind: 'app.share', app: 'shop', percent: 10 }],
  ['POST', '/api/apps/:app/settle', { keep: 'next' }, { kind: 'app.settle', app: 'shop', keep: 'next' }],
  [
    'PATCH',
    '/api/apps/:app',
    { blue_green: true, env: { A: '1' }, address: { domains: ['shop.example'] } },
    {
      kind: 'app.settings',
      app: 'shop',
      blueGreen: true,
      env: { A: '1' },
      address: { domains: ['shop.example'] },
    },
  ],
])('%s %s with %j', async (method, path, body, action) => {
  expect(await actionOf(method, path, body)).toMatchObject(action)
})

it('POST /api/apps/NAME/deploy builds the given commit and keeps the branch', async () => {
  const path = '/api/apps/:app/deploy'
  const action = { kind: 'app.deploy', app: 'shop', source: shop.source, commit: detected.commit }
  expect(await actionOf('POST', path, { commit: detected.commit })).toMatchObject(action)
  expect(calls).toMatchObject({
    looks: [{ ...shop.source, ref: detected.commit }],
    lookUps: [{ app: 'shop' }],
  })
})

it('rejects unknown fields and versions', async () => {
  await expect(actionOf('PATCH', '/api/apps/:app', { autodeploy: true })).rejects.toThrow('autodeploy')
  await expect(actionOf('POST', '/api/apps/:app/switch', { commit: 'ffff' })).rejects.toMatchObject({
    field: 'commit',
  })
})

const create = { app_name: 'my-app', github_url: 'https://git.example/my-app' }
it.each([
  ['POST', '/create', { ...create, memory_limit: 1 }, 'memory_limit'],
  ['POST', '/create', { ...create, github_url: '' }, 'github_url'],
  ['PATCH', '/api/apps/:app', { memory_limit: 1 }, 'memory_limit'],
  ['PATCH', '/api/apps/:app', { health_check: 'a\nb' }, 'health_check'],
])('rejects %s %s with %j at the REST field name', async (method, path, body, field) => {
  await expect(actionOf(method, path, body)).rejects.toMatchObject({ field })
})

it('uses REST field names for misspelled fields and for errors from the action', async () => {
  await expect(actionOf('PATCH', '/api/apps/:app', { memory_limt: 1 })).rejects.toMatchObject({
    field: 'memory_limt',
    hint: 'Did you mean memory_limit?',
  })
  runError = new AppError('input.invalid', 'node9 is down.', { field: 'buildOn' })
  await expect(actionOf('PATCH', '/api/apps/:app', { build_on: 'node9' })).rejects.toMatchObject({
    field: 'build_on',
  })
  runError = new AppError('input.invalid', 'There is no such branch.', { field: 'ref' })
  await expect(actionOf('POST', '/create', { ...create, branch: 'x' })).rejects.toMatchObject({
    field: 'branch',
  })
})
