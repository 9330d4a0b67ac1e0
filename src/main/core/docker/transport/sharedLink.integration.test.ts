// A cluster's link and its manager's node connection share one SSH login.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { expect, it, onTestFinished, vi } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { endpointAt, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { fakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import { openHost } from '../../hosts/openHost.ts'
import { getSshPool } from '../../ssh/sshPool.ts'
import { SshSession } from '../../ssh/sshSession.ts'
import { openEngineTransport } from './openEngineTransport.ts'

const { signal } = new AbortController()

async function serve() {
  const engine = await fakeEngine(handshake)
  const onSocket = vi.fn<() => void>()
  engine.server.on('connection', onSocket)
  const server = await startSshServer({ login: (context) => context.accept(), engine })
  const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-link-')))
  const [endpoint, secrets] = [endpointAt(server, { auth: { kind: 'password' } }), { hops: ['secret'] }]
  const host = openHost(deps)(endpoint, secrets)
  const ping = vi.spyOn(SshSession.prototype, 'isResponding')
  onTestFinished(async () => {
    ping.mockRestore()
    await host.close()
    getSshPool(deps).close()
    await Promise.all([server.close(), engine.close()])
    rmSync(deps.homeDir, { recursive: true })
  })
  const openLink = () => openEngineTransport(endpoint, secrets, deps, { signal, onStep: () => {}, ask: null })
  return { engine, host, ping, onSocket, openLink }
}

it.each([
  { pauseMs: 0, pings: 0, versions: 1 },
  { pauseMs: 2_000, pings: 1, versions: 2 },
])('checks the login and Docker again only after a pause: %j', async ({ pauseMs, pings, versions }) => {
  // On a busy computer, a response must stay recent.
  vi.useFakeTimers({ toFake: ['Date', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const { engine, host, ping, openLink } = await serve()
  const link = await openLink()
  onTestFinished(() => link.close())
  // The spare channels are confirmed before this response.
  await link.ping(signal)
  vi.advanceTimersByTime(pauseMs)
  expect(await host.engine(signal)).toMatchObject({ apiVersion: '1.51' })
  expect(ping).toHaveBeenCalledTimes(pings)
  expect(engine.urls().filter((url) => url === '/version')).toHaveLength(versions)
})

it('does not trust the data that arrived before a failure', () => {
  const stream = new PassThrough()
  const session = new SshSession(stub({ stream, client: { onEnd: () => {} } }))
  session.acquire()
  stream.emit('data', Buffer.of(1))
  expect(session.hasJustResponded).toBe(true)
  session.release(true)
  expect(session.hasJustResponded).toBe(false)
})

it('does not open Docker’s socket for a shell, because systemd would start Docker', async () => {
  const { host, onSocket } = await serve()
  await host.shell(signal)
  expect(onSocket).not.toHaveBeenCalled()
})
