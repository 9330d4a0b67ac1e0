import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Endpoint, LinkState } from '#shared/model/connection.ts'
import { lastOf } from '#shared/util/streams.ts'
import { keychain, testApp } from '#testing/appFixture.ts'
import { endpointAt, getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { fakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { openCoreBase } from '../coreBase.ts'
import type { AppDeps } from '../deps.ts'

const auth = { kind: 'password' } as const

/** `received` lists each password that the server was sent, as `user:password`. */
async function serve(options: { forwardPort?: number } = {}) {
  const engine = await fakeEngine(handshake)
  const received: string[] = []
  const server = await startSshServer({
    ...options,
    engine,
    login: (context) => {
      if (context.method === 'keyboard-interactive')
        return context.prompt('Password: ', () => context.reject())
      if (context.method !== 'password') return context.reject(['password', 'keyboard-interactive'])
      received.push(`${context.username}:${context.password}`)
      if (context.password === 'wrong') context.reject(['password'])
      else context.accept()
    },
  })
  onTestFinished(async () => void (await Promise.all([server.close(), engine.close()])))
  return { ...server, received }
}

async function add(endpoint: Endpoint, options: Parameters<typeof testApp>[0] = {}) {
  const app = await testApp(options)
  onTestFinished(async () => void (await app.close()))
  const { connections, cluster } = app.handlers
  const draft = { name: 'prod', readOnly: false }
  const { id } = await connections.add({ ...draft, endpoint }, app.context)
  return {
    test: (edited: Endpoint) =>
      lastOf(connections.testWithProgress({ ...draft, endpoint: edited, editedId: id }, app.context)),
    update: (edited: Endpoint) => connections.update({ id, endpoint: edited }, app.context),
    use: () => cluster.info({ connectionId: id }, app.context),
    reconnect: async () => {
      await connections.disconnect({ id }, app.context)
      await connections.connect({ id }, app.context)
    },
  }
}

it('tests an edited connection with its saved password, but only for the same login', async () => {
  const [server, other] = [await serve(), await serve()]
  const { test } = await add(endpointAt(server, { auth: { ...auth, password: 'saved' } }))

  for (const edited of [
    endpointAt(other, { auth }),
    endpointAt(server, { auth, user: 'you' }),
    endpointAt(server, { auth, host: 'localhost' }),
  ])
    await expect(test(edited)).rejects.toMatchObject({ code: 'ssh.secretNeeded' })
  await test(endpointAt(server, { auth }))
  await test(endpointAt(server, { auth: { ...auth, password: 'typed' } }))

  expect([server.received, other.received]).toEqual([['me:saved', 'me:typed'], []])
})

it('keeps the password of a jump host that moves to another position', async () => {
  const server = await serve()
  const gate = await serve({ forwardPort: server.port })
  const hop = { host: '127.0.0.1', port: gate.port, user: 'me', hostKey: getKeyFingerprint(gate.hostKeys[0]) }
  const jump = ['removed', 'me'].map((user) => ({ ...hop, user, auth: { ...auth, password: `of ${user}` } }))
  const { update, test } = await add(endpointAt(server, { auth: { ...auth, password: 'saved' }, jump }))

  const edited = endpointAt(server, { auth, jump: [{ ...hop, auth }] })
  expect(await update(edited)).toMatchObject({ savedSecrets: [0, 1] })
  await test(edited)

  expect(gate.received).toEqual(['me:of me'])
  expect(await update(endpointAt(server, { auth, user: 'you', jump: [{ ...hop, auth }] }))).toMatchObject({
    savedSecrets: [1],
  })
})

it('logs in again after the user has disconnected', async () => {
  const server = await serve()
  const { use, reconnect } = await add(endpointAt(server, { auth: { ...auth, password: 'saved' } }))
  await expect(use()).rejects.toMatchObject({ code: 'swarm.locked' })
  expect(server.received).toHaveLength(1)

  await reconnect()

  await vi.waitFor(() => expect(server.received).toHaveLength(2), 5000)
})

it.each([
  ['auto', 'ssh.authFailed'],
  ['interactive', 'ssh.secretNeeded'],
] as const)('does not wait for a prompt in a command with %s authentication', async (kind, code) => {
  const { use } = await add(endpointAt(await serve(), { auth: { kind } }), { isOneShot: true })
  await expect(use()).rejects.toMatchObject({ code, hint: expect.stringContaining('ssh-add') })
})

/** Saves a cluster and starts the app again. The backend is created only after the early login has settled. */
async function relaunch(
  endpoint: Endpoint,
  { isDisconnected = false, ...deps }: Partial<AppDeps> & { isDisconnected?: boolean } = {},
) {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
  const first = await testApp({ homeDir, secrets: keychain })
  const { id } = await first.handlers.connections.add(
    { name: 'prod', readOnly: false, endpoint },
    first.context,
  )
  if (isDisconnected) await first.handlers.connections.disconnect({ id }, first.context)
  await first.close()
  let early: LinkState | undefined
  const app = await testApp({ homeDir, secrets: keychain, ...deps }, async (all) => {
    const base = await openCoreBase(all, async () => id)
    await vi.waitFor(() => {
      early = base.earlyConnections.get(id)?.state
      expect(early?.state).not.toBe('connecting')
    }, 5000)
    return base
  })
  onTestFinished(async () => void (await app.close()))
  return { app, id, early, use: () => app.handlers.cluster.info({ connectionId: id }, app.context) }
}

it.each([
  ['saved', 'connected', 'swarm.locked'],
  ['wrong', 'failed', 'ssh.authFailed'],
])(
  'does not repeat a login with a %s password that ended before the backend had loaded',
  async (password, state, code) => {
    const server = await serve()
    const { early, use } = await relaunch(endpointAt(server, { auth: { ...auth, password } }))
    expect(early?.state).toBe(state)
    await expect(use()).rejects.toMatchObject({ code })
    expect(server.received).toEqual([`me:${password}`])
  },
)

it('shows a prompt that arrived before the backend had loaded', async () => {
  const { app, early } = await relaunch(endpointAt(await serve(), { auth: { kind: 'interactive' } }))
  expect(early?.state).toBe('asking')
  for await (const [cluster] of app.handlers.connections.watch(undefined, app.context)) {
    expect(cluster?.glance.link).toEqual(early)
    break
  }
})

it.each([
  ['the user has disconnected the cluster', { isDisconnected: true }],
  ['the keyring is still locked', { lateSecrets: new Promise<never>(() => {}) }],
])('does not connect early if %s', async (_, options) => {
  const { early } = await relaunch(
    endpointAt(await serve(), { auth: { ...auth, password: 'saved' } }),
    options,
  )
  expect(early).toBeUndefined()
})
