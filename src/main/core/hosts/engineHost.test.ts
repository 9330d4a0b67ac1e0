import { hostname, release, tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from './openHost.ts'

const { signal } = new AbortController()
const thisComputer = { Name: hostname(), KernelVersion: release() }
const dockerDesktop = { Name: 'docker-desktop', KernelVersion: '6.10.14-linuxkit' }

async function localHost(platform: NodeJS.Platform, info: object) {
  const version = { Version: '26.1.0', ApiVersion: '1.45', MinAPIVersion: '1.24' }
  const engine = await fakeEngine(({ path }) => ({ body: path === '/info' ? info : version }))
  const host = openHost({ ...localDeps(tmpdir()), platform })(
    { kind: 'local', socket: engine.socketPath },
    { hops: [] },
  )
  onTestFinished(() => host.close().then(() => engine.close()))
  return host
}

test('this computer is the node if the engine runs on it', { tags: 'posix' }, async () => {
  const shell = await (await localHost('linux', thisComputer)).shell(signal)
  expect(await shell.runOrThrow('echo hello', { signal })).toBe('hello\n')
})

test.each(['darwin', 'linux'] as const)(
  '%s: an engine in a VM has no node shell or ports, but Compose can run',
  async (platform) => {
    const host = await localHost(platform, dockerDesktop)
    await expect(host.shell(signal)).rejects.toMatchObject({ code: 'host.noShell' })
    await expect(host.connect?.('127.0.0.1', 1, signal)).rejects.toMatchObject({ code: 'host.noShell' })
    await expect(host.listen?.(0, () => {}, signal)).rejects.toMatchObject({ code: 'ssh.forwardRefused' })
    await expect(host.clientShell?.(signal)).resolves.toHaveProperty('run')
  },
)
