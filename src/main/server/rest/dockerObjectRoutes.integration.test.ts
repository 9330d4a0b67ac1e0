// Tests the routes for secrets, configs, networks and credentials against the whole application and the demo
// swarm, including invalid input and large or binary content.
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import type { App } from '../../app.ts'
import { testApp } from '#testing/appFixture.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import * as secretValues from '#core/containers/readSecretValues.ts'
import { startWebHost, type WebHost } from '../webServer.ts'
import { VALUE_NOT_SAVED } from '../../features/secrets/secretOrConfigValue.ts'

const token = 'a-test-token-0123456789'
let app: App
let host: WebHost

beforeAll(async () => {
  app = await testApp()
  const caller = { via: 'rest', user: 'ana' } as const
  await app.handlers.connections.openDemo(undefined, { signal: new AbortController().signal, caller })
  host = await startWebHost({
    handlers: app.handlers,
    log: () => {},
    listen: '127.0.0.1',
    port: 0,
    token,
    user: 'ana',
    assets: () => null,
  })
})
afterAll(async () => {
  await host.close()
  await app.close()
})

const envelope = z.looseObject({
  success: z.boolean(),
  data: z.looseObject({}).nullish(),
  error: z.string().optional(),
  code: z.string().optional(),
  field: z.string().optional(),
})

async function send(method: string, path: string, body?: unknown) {
  const response = await fetch(new URL(path.startsWith('/') ? path : `/api/swarm/${path}`, host.address), {
    method,
    headers: { authorization: `Bearer ${token}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const { success, data, error, code, field } = envelope.parse(await response.json())
  return { status: response.status, success, data, error, code, field }
}

it('splits a share’s full address, and lets other fields override its options', async () => {
  const nfs = { server: 'nas.test:/srv /mnt nfs vers=4.1,soft 0 0', retry: 'hard' }
  const { data } = await send('POST', 'volumes', { name: 'pasted', nfs })
  expect(data).toMatchObject({
    action: { options: { device: ':/srv', o: 'addr=nas.test,nfsvers=4.1,rw,hard' } },
  })
})

it('saves and removes Git credentials, and never returns the token', async () => {
  const login = { url: 'https://git.example/shop.git', username: 'mia', token: 'hunter2' }
  const saved = await send('PUT', '/api/git-login', login)
  expect(saved.data).toEqual({ server: 'https://git.example', persistent: false })
  const request = { signal: new AbortController().signal, caller: { via: 'rest', user: 'ana' } } as const
  expect(await app.handlers.apps.logins(undefined, request)).toEqual([
    { server: 'https://git.example', username: 'mia' },
  ])
  const removed = await send('DELETE', '/api/git-login', { server: 'https://git.example' })
  expect(removed.data).toEqual({ servers: [] })
})

it('adopts a stack, and passes on the fields of a copy, a Move all and a password change', async () => {
  expect(await send('POST', 'stacks/auth/adopt')).toMatchObject({ data: { state: 'converged' } })
  expect(await send('POST', 'stacks/auth/duplicate', { name: 'shop' })).toMatchObject({
    status: 400,
    field: 'name',
  })
  const drain = { kind: 'node.drain', node: 'demo-node2', moveTo: 'demo-node2' }
  expect(await send('POST', '/api/actions', drain)).toMatchObject({ status: 400, field: 'moveTo' })
  const rotate = {
    kind: 'secret.rotate',
    secret: 'a',
    data: { from: 'text', text: 'b' },
    changePassword: 'yes',
  }
  expect(await send('POST', '/api/actions', rotate)).toMatchObject({ status: 400, field: 'changePassword' })
})

describe('bad input', () => {
  const nfs = { server: '10.0.0.5', path: '/srv' }
  const subnet = (overrides: object) => ({ name: 'n', subnets: [{ subnet: '10.99.0.0/24', ...overrides }] })
  it.each<[string, string, unknown, number, string, string | undefined]>([
    ['POST', 'secrets', {}, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { name: 'a' }, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { text: 'x' }, 400, 'input.invalid', 'name'],
    ['POST', 'secrets', { name: 'a b', text: 'x' }, 400, 'input.invalid', 'name'],
    ['POST', 'secrets', { name: 'a'.repeat(65), text: 'x' }, 400, 'input.invalid', 'name'],
    ['POST', 'secrets', { name: 'a', text: '' }, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { name: 'a', text: 5 }, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { name: 'a', text: 'x'.repeat(512_000) }, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { name: 'a', base64: '%' }, 400, 'input.invalid', 'base64'],
    ['POST', 'secrets', { name: 'a', generate: { length: 2 } }, 400, 'input.invalid', 'generate.length'],
    ['POST', 'secrets', { name: 'a', text: 'x', base64: 'eA==' }, 400, 'input.invalid', 'text'],
    ['POST', 'secrets', { name: 'a', text: 'x', driver: 'vault' }, 400, 'input.invalid', 'driver'],
    ['POST', 'secrets', { name: 'a', text: 'x', labels: ['b'] }, 400, 'input.invalid', 'labels'],
    ['POST', 'configs', { name: 'a', driver: 'vault' }, 400, 'input.invalid', 'driver'],
    ['GET', 'secrets/nobody', undefined, 404, 'engine.notFound', undefined],
    ['DELETE', 'configs/nobody', undefined, 404, 'engine.notFound', undefined],
    ['POST', 'secrets/nobody/rotate', { text: 'x' }, 404, 'engine.notFound', undefined],
    ['POST', 'secrets/nobody/rotate', { text: 'x', keep: -1 }, 400, 'input.invalid', 'keep'],
    ['POST', 'secrets', { name: 'unwanted', generate: false }, 400, 'input.invalid', 'generate'],
    ['POST', 'secrets/nobody/rotate', { generate: false }, 400, 'input.invalid', 'generate'],
    ['POST', 'secrets/nobody/rotate', { generate: null }, 400, 'input.invalid', 'generate'],
    ['POST', 'secrets/nobody/rotate', {}, 400, 'input.invalid', 'text'],
    ['POST', 'secrets/nobody/rotate', { version: 'x', text: 'x' }, 400, 'input.invalid', 'version'],
    ['PUT', 'secrets/nobody/labels', {}, 400, 'input.invalid', 'labels'],
    ['PUT', 'secrets/nobody/labels', { labels: {} }, 404, 'engine.notFound', undefined],
    ['PATCH', 'secrets/nobody', {}, 405, 'rest.methodNotAllowed', undefined],
    ['POST', 'networks', {}, 400, 'input.invalid', 'name'],
    ['POST', 'networks', { name: 'ingress' }, 409, 'object.name', 'name'],
    ['POST', 'networks', { name: 'n', encrypted: 'yes' }, 400, 'input.invalid', 'encrypted'],
    ['POST', 'networks', { name: 'n', subnets: ['10.99.0.0/24'] }, 400, 'input.invalid', 'subnets.0'],
    ['POST', 'networks', subnet({ subnet: '10.99.0.7/24' }), 400, 'input.invalid', 'subnets.0.subnet'],
    ['POST', 'networks', subnet({ gateway: '10.98.0.1' }), 400, 'input.invalid', 'subnets.0.gateway'],
    ['POST', 'networks', { name: 'n', Encrypted: true }, 400, 'input.invalid', 'Encrypted'],
    ['POST', 'networks', subnet({ ip_range: '10.99.0.0/25' }), 400, 'input.invalid', 'subnets.0.ip_range'],
    ['POST', 'secrets', { name: 'a', generate: { size: 64 } }, 400, 'input.invalid', 'generate.size'],
    ['POST', 'secrets/nobody/rotate', { text: 'x', keepVersions: 5 }, 400, 'input.invalid', 'keepVersions'],
    ['POST', 'volumes', { name: 'vol', driver_opts: { type: 'nfs' } }, 400, 'input.invalid', 'driver_opts'],
    ['POST', 'volumes', { name: 'vol', nfs, options: {} }, 400, 'input.invalid', 'options'],
    ['POST', 'volumes', { name: 'vol', nfs: { ...nfs, ro: true } }, 400, 'input.invalid', 'nfs.ro'],
    [
      'POST',
      'volumes/relocate',
      { volumes: [{ name: 'shop_uploads', location: '//nas.test/a' }] },
      400,
      'input.invalid',
      'volumes',
    ],
    ['POST', 'volumes/test-nfs', { server: 'smb://nas.test/team' }, 400, 'input.invalid', 'server'],
    ['POST', 'volumes/test-nfs', { server: 'nas.test:/a', path: '/b' }, 400, 'input.invalid', 'path'],
    ['POST', 'volumes/test-nfs', { ...nfs, node: 'a' }, 400, 'input.invalid', 'node'],
    ['POST', 'volumes/test-nfs', { ...nfs, options: 5 }, 400, 'input.invalid', 'extra'],
    ['GET', 'networks/nobody', undefined, 404, 'engine.notFound', undefined],
    ['DELETE', 'networks/nobody', undefined, 404, 'engine.notFound', undefined],
    ['DELETE', 'networks/bridge', undefined, 400, 'input.invalid', 'network'],
  ])(
    '%s %s %j returns the expected error code and field',
    async (method, path, body, status, code, field) => {
      const response = await send(method, path, body)
      expect(response).toMatchObject({ status, success: false, code, error: expect.stringMatching(/\w \w/) })
      expect(response.field).toBe(field)
      expect(response.error).not.toContain(VALUE_NOT_SAVED)
    },
  )
})

it('round-trips a binary config of the maximum size', async () => {
  const bytes = Buffer.alloc(
    1000 * 1024 - 1,
    Uint8Array.from({ length: 251 }, (_, index) => index),
  )
  expect(await send('POST', 'configs', { name: 'large', base64: bytes.toString('base64') })).toMatchObject({
    status: 201,
  })
  const { data } = await send('GET', 'configs/large')
  expect(data).toMatchObject({ kind: 'config', name: 'large', bytes: bytes.length, users: [] })
  expect(Buffer.from(String(data?.['base64']), 'base64').equals(bytes)).toBe(true)
})

it('creates a secret with a driver and no value', async () => {
  expect(await send('POST', 'secrets', { name: 'kept', driver: 'vault:latest' })).toMatchObject({
    status: 201,
  })
  expect((await send('GET', 'secrets/kept')).data).toMatchObject({ driver: 'vault:latest', bytes: null })
})

it('responds to a rotation when it has finished', async () => {
  expect(await send('POST', 'secrets', { name: 'turned', generate: 16 })).toMatchObject({ status: 201 })
  expect(await send('POST', 'secrets/turned/rotate', { text: 'x', keep: 0 })).toMatchObject({
    status: 200,
    data: { state: 'converged', target: { name: 'turned_v2' } },
  })
  expect(await send('GET', 'secrets/turned')).toMatchObject({ status: 404 })
})

it('renews a certificate with its key, which appears in no response or audit entry', async () => {
  const { issue } = createAuthority()
  const [old, next] = [issue(['shop.test']), issue(['shop.test'])]
  const read = vi.spyOn(secretValues, 'readSecretValues').mockImplementation(async (secrets) => ({
    values: new Map(secrets.map(({ id }) => [id, btoa(old.chain + old.key)])),
    problem: '',
  }))
  onTestFinished(() => read.mockRestore())
  const renew = (body: object) => send('POST', 'secrets/auth_db-password/rotate?wait=0', body)
  const responses = [
    await renew({ base64: btoa(next.key), key: next.key }),
    await renew({ text: next.chain, key: old.key }),
    await renew({ text: next.chain, key: next.key }),
  ]
  expect(responses).toMatchObject([
    { status: 400, field: 'base64' },
    { status: 400, field: 'key' },
    { success: true },
  ])
  const audit = await app.handlers.actions.audit(
    { limit: 50 },
    { signal: AbortSignal.timeout(5000), caller: { via: 'rest', user: 'ana' } },
  )
  expect(JSON.stringify([responses, audit])).not.toContain('PRIVATE KEY-')
})
