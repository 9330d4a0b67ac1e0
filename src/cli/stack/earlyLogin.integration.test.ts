import { existsSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import * as core from '#core/core.ts'
import * as coreBase from '#core/coreBase.ts'
import { EngineConnection } from '#core/docker/connection/connection.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { startBuildingEngine } from '#testing/engine/buildingEngine.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })

/** The app opens its core only after the connection has succeeded, failed or stalled, and finds that `loadMs` have passed. */
async function setUp({ acceptsKey = true, loadMs = 0, isStalled = false }) {
  const server = await startSshServer({
    engine: (await startBuildingEngine()).socketPath,
    login: (context) => {
      if (isStalled && server.clients() === 1) return
      if (context.method !== 'publickey') return context.reject(['publickey'])
      if (acceptsKey) context.accept()
      else context.reject(['publickey'])
    },
  })
  onTestFinished(() => server.close())
  const { openCore } = core
  const startedAt = performance.now()
  const spy = vi.spyOn(core, 'openCore').mockImplementation(async (deps, observers, base) => {
    const [connection] = base?.earlyConnections.values() ?? []
    const isReady = () =>
      isStalled ? server.clients() > 0 : /^(connected|failed)$/.test(connection!.state.state)
    await vi.waitUntil(isReady, 20_000)
    const clock = vi.spyOn(performance, 'now').mockReturnValue(startedAt + loadMs)
    queueMicrotask(() => clock.mockRestore())
    return openCore(deps, observers, base)
  })
  onTestFinished(() => spy.mockRestore())
  const project = createProjectFolder(
    'shop',
    { 'compose.yaml': 'services: [', '../.ssh/id_ed25519': keyPair('ed25519').private },
    { env: { DOCKER_HOST: `ssh://me@127.0.0.1:${server.port}` } },
  )
  return {
    server,
    run: (line: string) => project.run(`${line} --host-key ${getKeyFingerprint(server.hostKeys[0])}`),
  }
}

test('a command logs in before it opens the app, and then uses that login', async () => {
  const { server, run } = await setUp({ acceptsKey: true })
  expect(await run('status')).toMatchObject({ out: expect.stringContaining('Swarm on'), err: '' })
  expect(server.clients()).toBe(1)
})

test.each(['status', 'history shop', 'logs -p shop'])(
  '%s reports a login that fails early, and does not repeat it',
  async (line) => {
    const { server, run } = await setUp({ acceptsKey: false })
    expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining('did not accept the key') })
    expect(server.clients()).toBe(1)
  },
)

test('a refused connection is reported, and not repeated', async () => {
  const { server, run } = await setUp({ acceptsKey: true })
  await server.close()
  const connect = vi.spyOn(EngineConnection.prototype, 'connect')
  onTestFinished(() => connect.mockRestore())
  expect((await run('status')).err).toContain('refused the connection')
  expect(connect).toHaveBeenCalledOnce()
})

test('a login starts again after a slow load, which has used up its timeout', async () => {
  const { run } = await setUp({ isStalled: true, loadMs: 600_000 })
  expect(await run('status --timeout 8s')).toMatchObject({
    out: expect.stringContaining('Swarm on'),
    err: '',
  })
})

test.each([true, false])(
  'a slow load does not repeat a finished login (accepted: %s)',
  async (acceptsKey) => {
    const { server, run } = await setUp({ acceptsKey, loadMs: 600_000 })
    await run('status')
    expect(server.clients()).toBe(1)
  },
)

test('a mistake in the command is reported instead of the failed login, and leaves no data folder', async () => {
  const { run } = await setUp({ acceptsKey: false })
  const openBase = vi.spyOn(coreBase, 'openCoreBase')
  onTestFinished(() => openBase.mockRestore())
  expect((await run('up -f missing.yaml')).err).toMatch(/^Error: .*missing\.yaml/)
  expect(openBase.mock.calls.map(([{ dataDir }]) => existsSync(dataDir))).toEqual([false])
})

test.each(['ps --help', 'ps --unknown', 'ps -H ssh://me@127.0.0.1:1 --context other'])(
  '%s does not connect',
  async (line) => {
    const { server, run } = await setUp({ acceptsKey: true })
    expect(await run(line)).not.toMatchObject({ out: '', err: '' })
    expect(server.clients()).toBe(0)
  },
)
