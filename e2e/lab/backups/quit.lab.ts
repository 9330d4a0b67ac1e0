// Sends signals to a real Swarmdeck server during a backup. At that point, the backup has stopped a service
// and paused a container.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { testApp } from '#testing/appFixture.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const TOKEN = 'a-token-for-the-quit-test'

describe.skipIf(!canStartLab)('quitting during a backup, on the lab', () => {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-quit-'))
  const keyFile = join(home, 'key')
  const children: ChildProcess[] = []
  let lab: FreshLab
  let storage: LabDestination
  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  const state = async () => ({
    replicas: await docker('service', 'inspect', '--format', '{{.Spec.Mode.Replicated.Replicas}}', 'web'),
    paused: (await docker('ps', '--quiet', '--filter', 'status=paused')).split('\n').filter(Boolean).length,
  })
  const healthy = { replicas: '1', paused: 0 }

  async function startHost() {
    const args = ['--data', join(home, 'data'), '--port', '0', '--token', TOKEN, '--key-file', keyFile]
    const child = spawn(
      process.execPath,
      [join(import.meta.dirname, '../../../src/main/headless.ts'), ...args],
      {
        env: { ...process.env, HOME: home },
      },
    )
    children.push(child)
    const output = { stdout: '', stderr: '' }
    child.stdout.on('data', (chunk: Buffer) => (output.stdout += chunk.toString()))
    child.stderr.on('data', (chunk: Buffer) => (output.stderr += chunk.toString()))
    const exited = once(child, 'exit').then(() => child.exitCode)
    await eventually(() => expect(output.stdout, output.stderr).toContain('ready'))
    const address = /http:[^#]+/.exec(output.stdout)?.[0] ?? ''
    const post = async (path: string, body: unknown): Promise<void> => {
      const headers = { authorization: `Bearer ${TOKEN}` }
      const response = await fetch(address + path, { method: 'POST', headers, body: JSON.stringify(body) })
      expect(response.ok, await response.text()).toBe(true)
    }
    return { child, output, exited, post }
  }

  /** Resolves once the backup is reading the volume. Even in `stop` mode, the standalone container is only paused. */
  async function startBackup(meanwhile: 'stop' | 'pause') {
    const host = await startHost()
    const sources = [{ kind: 'volume', volume: 'data', node: 'node1' }]
    await host.post('api/actions', { kind: 'backup.create', sources, destination: 'disk', meanwhile })
    const expected = meanwhile === 'stop' ? { replicas: '0', paused: 1 } : { replicas: '1', paused: 2 }
    await eventually(async () => expect(await state()).toEqual(expected))
    return host
  }

  async function readHistory() {
    const app = await testApp({ homeDir: home })
    try {
      const audit = await app.handlers.actions.audit({ limit: 20 }, app.context)
      for await (const { operations } of app.handlers.actions.watch(undefined, app.context))
        return { backup: audit.find(({ what }) => what === 'backup.create'), operations }
      throw new Error('The operations were not listed.')
    } finally {
      await app.close()
    }
  }

  async function expectRecovery(): Promise<void> {
    const next = await startHost()
    await eventually(async () => expect(await state()).toEqual(healthy))
    next.child.kill('SIGTERM')
    expect(await next.exited).toBe(0)
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    const mount = ['--mount', 'type=volume,source=data,target=/data']
    await docker('service', 'create', '--name', 'web', '--stop-grace-period', '100ms', ...mount, IMAGE)
    await docker('run', '--detach', '--name', 'standalone', ...mount, IMAGE)
    // Create a huge sparse file, so that the backup is still running when the test sends its signal.
    const folder = await docker('volume', 'inspect', '--format', '{{.Mountpoint}}', 'data')
    await lab.exec('node1', 'truncate', '-s', '500G', `${folder}/large`)
    storage = await openDestination('disk', { lab: lab.folder })
    const host = await startHost()
    await host.post('api/connections', { name: 'lab', endpoint: lab.ssh('node1') })
    await host.post('api/backups/destinations', storage.draft)
    host.child.kill('SIGTERM')
    expect(await host.exited).toBe(0)
  })
  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL')
    await storage.close()
    await lab.down()
    rmSync(home, { recursive: true, force: true })
  })

  it.each([
    ['stop', 'SIGTERM'],
    ['pause', 'SIGINT'],
  ] as const)('reverts "%s" before it exits on a duplicated %s', async (meanwhile, signal) => {
    const { child, output, exited } = await startBackup(meanwhile)
    child.kill(signal)
    await eventually(() => expect(output.stderr).toContain('Backing up data (lab)'))
    child.kill(signal)
    expect(await exited, output.stderr).toBe(0)

    expect(readFileSync(join(home, 'data', 'swarmdeck.log'), 'utf8')).not.toMatch(/\b(?:warn|error)\b/i)
    expect(await state()).toEqual(healthy)
    expect(await docker('ps', '--quiet', '--filter', 'name=web.1')).not.toBe('')
    expect(await docker('ps', '--all', '--quiet', '--filter', 'name=swarmdeck-backup-')).toBe('')
    expect(await storage.listFiles()).toEqual([])
    expect(await readHistory()).toMatchObject({
      backup: { outcome: 'stopped', detail: expect.stringMatching(/quit.*0 of 1/) },
      operations: [],
    })
  })

  it('restarts Docker on a manager where it was stopped for a Raft backup', async () => {
    const { child, output, exited, post } = await startHost()
    await post('api/actions', { kind: 'swarm.backup', node: 'node1', consent: true })
    await eventually(() => expect(docker('version')).rejects.toThrow())
    child.kill('SIGTERM')
    expect(await exited, output.stderr).toBe(0)
    expect(output.stderr).toContain('canceling running work')
    expect(await docker('node', 'ls', '--format', '{{.ManagerStatus}}')).toBe('Leader')
    await docker('start', 'standalone')
  })

  it('lists the changes it could not revert, exits with code 1 and recovers at the next start', async () => {
    const { child, output, exited } = await startBackup('stop')
    const container = await docker('ps', '--quiet', '--filter', 'name=standalone')
    await lab.lab('cut', 'node1')
    child.kill('SIGHUP')
    const code = await exited
    await lab.lab('heal', 'node1')
    expect(code).toBe(1)
    expect(output.stderr).toContain('docker service scale web=1')
    expect(output.stderr).toContain(`run this command on node1: docker unpause ${container}`)
    expect((await readHistory()).backup?.detail).toContain('The cleanup did not finish in time')
    await expectRecovery()
  })

  it('exits at once on a second signal and recovers at the next start', async () => {
    const { child, output, exited } = await startBackup('stop')
    await lab.lab('cut', 'node1')
    child.kill('SIGINT')
    await eventually(() => expect(output.stderr).toContain('Backing up data (lab)'))
    await delay(1_500)
    child.kill('SIGINT')
    const code = await exited
    await lab.lab('heal', 'node1')
    expect(code).toBe(130)
    await expectRecovery()
  })
})
