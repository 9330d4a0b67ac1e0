// Tests the requests that the desktop app and the host refuse.
import { hostname } from 'node:os'
import { join } from 'node:path'
import { assert, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { attach, fakeHost, openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { createInstalledServer } from '#testing/alwaysOnHost/installedServer.ts'
import { stub } from '#testing/stub.ts'
import { DATA_DIR, RETIRED_DATA_DIR, STATE_DIR, UNIT_FILE } from '#core/platform/servicePaths.ts'
import { HostConnection } from './hostConnection.ts'
import { taskStep } from './install/hostTasks.ts'
import * as installHost from './install/installHost.ts'
import { connectRemoteHost } from './remoteHost.ts'

const endpoint = { kind: 'ssh', host: 'server.invalid', user: 'ops', auth: { kind: 'password' } } as const

it('sends saved passwords only to the server that they were entered for', async () => {
  const { client } = await openInstance()
  const connect = vi.spyOn(HostConnection.prototype, 'connect')
  connect.mockResolvedValue({ host: { address: '', close: async () => {} }, remote: fakeHost(client) })
  const auth = { kind: 'password', password: 'secret' } as const
  await client.alwaysOn.attach({ endpoint: { ...endpoint, auth, sudoPassword: 'sudo' } })
  await client.alwaysOn.attach({ endpoint })
  for (const _ of [1, 2]) await client.alwaysOn.attach({ endpoint: { ...endpoint, host: 'other.invalid' } })
  const [saved, none] = [
    { hops: ['secret'], sudo: 'sudo' },
    { hops: [null], sudo: null },
  ]
  expect(connect.mock.calls.map(([, secrets]) => secrets)).toEqual([saved, saved, none, none])
})

it.each(['ssh.authFailed', 'host.rootNeeded'] as const)(
  'waits for the user’s retry after %s',
  async (code) => {
    const { client } = await openInstance()
    const connect = vi.spyOn(HostConnection.prototype, 'connect')
    const connection = { host: { address: '', close: async () => {} }, remote: fakeHost(client) }
    connect.mockResolvedValue(connection)
    await client.alwaysOn.attach({ endpoint })
    const [instance] = connect.mock.contexts
    assert(instance instanceof HostConnection)
    connect.mockClear().mockRejectedValue(new AppError(code, 'Refused.'))
    await instance.close()
    for (const _ of [1, 2]) expect(await client.alwaysOn.get()).toMatchObject({ error: { code } })
    expect(connect).toHaveBeenCalledOnce()
    connect.mockResolvedValue(connection)
    expect(await client.alwaysOn.attach({ endpoint })).toMatchObject({ error: null })
  },
)

it('refuses another version and a read-only cluster', async () => {
  const [desktop, host] = await Promise.all([openInstance(), openInstance({ version: '9.0.0' })])
  const { app, client } = desktop
  await attach(desktop, host)
  const local = { kind: 'local', socket: join(app.home, 'none') } as const
  const { id: connectionId } = await client.connections.add({ name: 'prod', endpoint: local })
  for (const request of [
    () => client.alwaysOn.plan(),
    () => client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } }),
  ])
    await expect(request()).rejects.toMatchObject({ code: 'host.otherVersion' })

  const { id } = await client.connections.add({ name: 'locked', readOnly: true, endpoint: local })
  const readOnly = { code: 'connection.readOnly' }
  const target = { kind: 'node', connectionId: id, nodeId: 'n1' } as const
  await expect(client.alwaysOn.install({ target })).rejects.toMatchObject(readOnly)
  await expect(
    app.handlers.alwaysOn.takeRule(stub({ rule: { connectionId: id } }), app.context),
  ).rejects.toMatchObject(readOnly)
})

it('runs one task at a time, and does not report a stopped or failed task as complete', async () => {
  const { app, client } = await openInstance()
  const started = Promise.withResolvers<void>()
  const step = vi.fn<(signal: AbortSignal) => Promise<void>>()
  step.mockRejectedValueOnce(new AppError('link.lost', 'Lost.')).mockImplementation((signal) => {
    started.resolve()
    return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
  })
  vi.spyOn(installHost, 'createInstallTask').mockReturnValue({
    steps: [taskStep('Upload', step)],
    summary: { done: () => '', describeState: () => '' },
    close: async () => {},
  })
  const install = () => client.alwaysOn.install({ target: { kind: 'ssh', endpoint } })
  await expect(install()).rejects.toThrow('Lost')
  const running = install()
  await started.promise
  const { id: connectionId } = await client.connections.add({
    name: 'prod',
    endpoint: { kind: 'local', socket: join(app.home, 'none') },
  })
  const move = () => client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })
  for (const request of [install, () => client.alwaysOn.update(), () => client.alwaysOn.uninstall(), move])
    await expect(request()).rejects.toThrow('is being installed')
  await client.alwaysOn.stop()
  expect(await running).toMatchObject({ isComplete: false })
  const audit = await client.actions.audit({})
  expect(audit.flatMap(({ what, outcome }) => (what === 'alwaysOn.install' ? outcome : []))).toEqual([
    'stopped',
    'failed',
  ])
})

describe('connecting to the service', { tags: 'linux' }, () => {
  const signal = new AbortController().signal

  it('opens a tunnel on loopback with the service’s token', async () => {
    const remote = await connectRemoteHost(await createInstalledServer({}), signal)
    remote.close()
    expect(remote).toMatchObject({ name: 'server', uiUrl: expect.stringMatching(/^http:\/\/127\.0\.0\.1:/) })
  })

  it('makes changes under the desktop user’s name', async () => {
    const remove = vi.fn(async (_input: unknown, _context: unknown) => {})
    const remote = await connectRemoteHost(
      await createInstalledServer({ heartbeat: { remove } }),
      signal,
      'zoë',
    )
    await remote.client.heartbeat.remove().finally(() => remote.close())
    expect(remove.mock.lastCall?.[1]).toMatchObject({ caller: { user: `zoë@${hostname()}` } })
  })

  it.each([
    [`rm ${STATE_DIR}/token`, 'not installed'],
    [`echo wrong >${STATE_DIR}/token`, 'rejected the access token'],
    [`rm ${UNIT_FILE}; mv ${DATA_DIR} ${RETIRED_DATA_DIR}`, 'uninstall on root@fake is not finished'],
  ])('fails after %s', async (change, message) => {
    const server = await createInstalledServer({})
    server.run(change)
    await expect(connectRemoteHost(server, signal)).rejects.toThrow(message)
  })
})
