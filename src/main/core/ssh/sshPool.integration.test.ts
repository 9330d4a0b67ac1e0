import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import {
  endpointAt,
  getKeyFingerprint,
  startSshServer,
  type SshServer,
} from '#testing/docker/sshServerFixture.ts'
import { openHost } from '../hosts/openHost.ts'
import { getSshPool } from './sshPool.ts'

const never = new AbortController().signal
const auth = { kind: 'password' } as const

async function serve(options: { forwardPort?: number } = {}): Promise<SshServer> {
  const server = await startSshServer({
    ...options,
    login: (context) =>
      context.method === 'password' && context.username === 'me' && context.password === 'swarm'
        ? context.accept()
        : context.reject(['password']),
  })
  onTestFinished(() => server.close())
  return server
}

function createClient() {
  const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-pool-')))
  onTestFinished(() => {
    getSshPool(deps).close()
    rmSync(deps.homeDir, { recursive: true })
  })
  return async (server: SshServer, overrides: Parameters<typeof endpointAt>[1] = {}, password = 'swarm') => {
    const host = openHost(deps)(endpointAt(server, { auth, ...overrides }), { hops: [password, 'swarm'] })
    onTestFinished(() => host.close())
    await host.shell(never)
    return host
  }
}

it('shares one login between concurrent callers, later callers and tunnels', async () => {
  const worker = await serve()
  const manager = await serve({ forwardPort: worker.port })
  const logIn = createClient()
  for (const host of await Promise.all([logIn(manager), logIn(manager)])) await host.close()
  const hostKey = getKeyFingerprint(manager.hostKeys[0])
  await logIn(worker, { jump: [{ host: '127.0.0.1', port: manager.port, user: 'me', auth, hostKey }] })
  expect(manager.clients()).toBe(1)
})

it.each([
  ['another password', {}, 'wrong', 'ssh.authFailed'],
  ['another user', { user: 'you' }, 'swarm', 'ssh.authFailed'],
  ['another method', { auth: { kind: 'auto' } }, 'swarm', 'ssh.authFailed'],
  ['another host key', { hostKey: `SHA256:${'A'.repeat(43)}` }, 'swarm', 'ssh.hostKeyChanged'],
  ['no trusted host key', { hostKey: null }, 'swarm', 'ssh.hostKeyUnknown'],
] as const)('does not share a login with a caller that has %s', async (_, overrides, password, code) => {
  const server = await serve()
  const logIn = createClient()
  await logIn(server)
  await expect(logIn(server, overrides, password)).rejects.toMatchObject({ code })
})

it('logs in again after forgetLogin, even if the old login is still in use', async () => {
  const server = await serve()
  const logIn = createClient()
  const host = await logIn(server)
  host.forgetLogin?.()
  await logIn(server)
  await logIn(server)
  expect(server.clients()).toBe(2)
})
