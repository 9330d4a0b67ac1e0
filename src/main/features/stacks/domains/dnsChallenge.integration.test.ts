// The DNS provider's token on the demo swarm. dnsChallenge.spec.ts gets a real certificate.
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { hasOutdatedArgs, readProxySettings } from '#shared/network/proxyService.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { rawService } from '#core/state/read/rawService.ts'

const TOKEN = 'marker-of-the-token'
const base = { kind: 'app.proxy', node: 'demo-node1', email: 'ada@example.test' } as const
const withToken = (token: string | null) => ({
  ...base,
  dns: { provider: 'cloudflare', variables: { CF_DNS_API_TOKEN: token } },
})
const dnsArg = '--certificatesResolvers.letsencrypt.acme.dnsChallenge.provider=cloudflare'

let demo: LabApp
beforeAll(startFastClock)
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
})
afterAll(() => demo.close())

async function read() {
  const [client, { connectionId }] = [clientOf(demo), demo]
  const { Spec } = rawService.parse(await client.services.inspect({ connectionId, service: 'traefik' }))
  const { Args, Env } = Spec.TaskTemplate.ContainerSpec ?? {}
  const secrets = (await client.secrets.list({ connectionId })).filter(({ name }) =>
    name.startsWith('traefik'),
  )
  return {
    Spec,
    args: Args ?? [],
    env: Env ?? [],
    secrets: secrets.map(({ name, users }) => [name, users.length]),
  }
}

async function run(action: ActionInput) {
  const preview = await demo.preview(action)
  const operation = await runToSuccess(demo, action)
  const after = await read()
  expect(JSON.stringify([preview, operation, after])).not.toContain(TOKEN)
  expect(demo.hasRecorded(TOKEN)).toBe(false)
  return { ...after, operation }
}

test('a new Traefik gets the token as a secret, and no HTTP challenge', async () => {
  const { Spec, args, env, secrets } = await run(withToken(TOKEN))
  expect(args.filter((arg) => arg.includes('Challenge'))).toEqual([dnsArg])
  expect(env).toEqual(['CF_DNS_API_TOKEN_FILE=/run/secrets/dns_CF_DNS_API_TOKEN'])
  expect(secrets).toEqual([['traefik_CF_DNS_API_TOKEN', 1]])
  const settings = readProxySettings(Spec.Labels ?? {})
  expect(settings && hasOutdatedArgs(args, settings)).toBe(false)
})

test('another change keeps the token, also if the caller does not know the challenge', async () => {
  const { env, secrets } = await read()
  for (const action of [base, withToken(null)]) {
    const after = await run({ ...action, email: `${'dns' in action}@example.test` })
    expect(after).toMatchObject({ env, secrets, args: expect.arrayContaining([dnsArg]) })
    expect(after.operation.undo).toMatchObject({ dns: withToken(null).dns })
  }
})

test('a refused request changes nothing, and records no token', async () => {
  const before = await read()
  await expect(demo.run({ ...withToken(TOKEN), node: 'nowhere' })).rejects.toMatchObject({ field: 'node' })
  const unsaved = { ...base, dns: { provider: 'hetzner', variables: { HETZNER_API_TOKEN: null } } }
  for (const action of [withToken(''), unsaved])
    await expect(demo.run(action)).rejects.toThrow('Enter a value')
  expect(await read()).toEqual(before)
  expect(demo.hasRecorded(TOKEN)).toBe(false)
})

test('a new token replaces the old secret, its rotated versions and a plain variable', async () => {
  const changes = [{ field: 'env' as const, name: 'CF_DNS_API_TOKEN', to: 'plain' }]
  await run({ kind: 'service.edit', service: 'traefik', changes })
  await run({
    kind: 'secret.rotate',
    secret: 'traefik_CF_DNS_API_TOKEN',
    keep: 0,
    data: { from: 'generated' },
  })
  const { env, secrets, operation } = await run(withToken(`${TOKEN}-2`))
  expect(secrets).toEqual([['traefik_CF_DNS_API_TOKEN_v3', 1]])
  expect(env).toHaveLength(1)
  expect(operation.undo).toBeNull()
})

test('switching back leaves only what was added manually', async () => {
  await run({ kind: 'secret.create', name: 'traefik_own', data: { from: 'generated' } })
  const changes = [
    { field: 'args' as const, to: [...(await read()).args, '--accessLog=true'] },
    { field: 'env' as const, name: 'TZ', to: 'UTC' },
  ]
  await run({ kind: 'service.edit', service: 'traefik', changes })
  const { args, env, secrets } = await run({ ...base, dns: null })
  expect(args.filter((arg) => /Challenge|accessLog/.test(arg))).toEqual([
    '--certificatesResolvers.letsencrypt.acme.httpChallenge.entryPoint=web',
    '--accessLog=true',
  ])
  expect({ env, secrets }).toEqual({ env: ['TZ=UTC'], secrets: [['traefik_own', 0]] })
})

test('the undo of a switch to DNS returns to HTTP', async () => {
  const { operation } = await run(withToken(TOKEN))
  expect(operation.undo).toMatchObject({ kind: 'app.proxy', dns: null })
})
