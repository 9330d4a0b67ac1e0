// @module-tag linux
// Runs whole restores on fake nodes, with real files and the real scripts.
import { existsSync, readdirSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { AppError } from '#shared/errors.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { toTar, type FakeNode, type Files } from '#testing/backups/fakeNode.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { fastForward } from '#testing/fastForward.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { uninterruptibleLabel } from '#core/containers/scratchContainers.ts'
import { hostScripts } from '../../storage/replaceData/replaceHostPath.ts'
import { shareScripts } from '../../storage/replaceData/replaceShareContents.ts'
import { volumeScripts } from '../../storage/replaceData/replaceVolumeContents.ts'
import type { ScopedBackups, StoredBackup } from '../backupTypes.ts'
import * as databases from '../databases/loadDatabase.ts'
import { restoreBackup } from './restoreBackup.ts'
import { restoreIntoNewVolume } from './restoreNewVolume.ts'
import type { RestoreAction } from './restorePlan.ts'

const OLD = { file: 'old' }
const RESTORED = { file: 'restored' }
const NEW_VOLUME = { kind: 'newVolume', volume: 'copy', node: 'node1', move: false } as const
const { signal } = new AbortController()

let swarm: FakeDataSwarm
let node: FakeNode
let backup: StoredBackup
let archive: Files
let afterRead: () => void
const recordLoad = vi.fn<ScopedBackups['recordLoad']>()
beforeEach(() => {
  swarm = new FakeDataSwarm()
  node = swarm.node1
  backup = backupAt('2026-01-01T00:00:00.000Z', { name: 'data', node: 'node1' })
  archive = RESTORED
  afterRead = () => {}
  recordLoad.mockReset()
})

function createContext(overrides: Partial<AllTools> = {}) {
  async function* read(): AsyncGenerator<Uint8Array> {
    yield await toTar(archive)
    afterRead()
  }
  const storedBackups = { ...toolsWith({}).storedBackups, find: async () => backup, read, recordLoad }
  return swarm.context({ storedBackups, ...overrides })
}

function restore(into: RestoreAction['into'] = { kind: 'inPlace' }, tools = {}, stop = signal) {
  const action = { kind: 'backup.restore', destination: 'nas', copy: '', name: '', stackFile: false } as const
  return swarm.run(() => restoreBackup({ ...action, into }, createContext(tools)), stop)
}

/** Runs shell code before one of the scripts. */
const prepend = (target: string, code: string): void =>
  void (node.onScript = (script) => (script === target ? `${code}\n${script}` : script))
const failMove = (source: string, how = 'return 1'): string =>
  `mv() { case $1 in ${source}) ${how} ;; esac; command mv "$@"; }`
const findVolume = (part: string): string =>
  [...node.volumes.keys()].find((name) => name.includes(part)) ?? ''
const mountOf = (Source: string) => ({
  HostConfig: { Mounts: [{ Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target: '/data' }] },
})
const fail = (code: AppError['code']) => (): never => {
  throw new AppError(code, `Failed with ${code}.`)
}
/** Calls `work` when Swarmdeck checks the staged files. */
const beforeCheck = (work: () => void): void =>
  void (node.intercept = ({ query }) => void (String(query['path']).endsWith('/file') && work()))

describe('a restore in place of a volume', () => {
  beforeEach(() => {
    node.addVolume('data', {}, OLD)
    swarm.addService('web', ['data:/data'])
  })

  test('swaps the data while the service is stopped, and keeps the previous data', async () => {
    let duringSwap: string[] = []
    node.onScript = (script) => {
      if (script === volumeScripts.swap) duringSwap = [...swarm.scaled]
      return script
    }
    expect(await restore()).toMatch(/^converged/)
    expect([duringSwap, swarm.scaled]).toEqual([['web=0'], ['web=0', 'web=1']])
    expect([...node.volumes.keys()].map((name) => node.read(name))).toEqual([RESTORED, OLD])
    expect([...node.containers.keys()]).toEqual(['web.1'])
    const swap = node.created.find(({ config }) => config.Entrypoint.includes(volumeScripts.swap))
    expect(swap?.config.Labels).toHaveProperty([uninterruptibleLabel])
    expect(recordLoad.mock.calls).toEqual([[backup, { holds: expect.stringContaining('1 file') }]])
  })

  test('changes nothing if the preflight refuses to stop the service', async () => {
    expect(await restore(undefined, { preflight: fail('data.atRisk') })).toContain('data.atRisk')
    expect([node.created, swarm.scaled]).toEqual([[], []])
  })

  test.each<[string, () => void, string, boolean[]]>([
    [
      'the backup is damaged at its end',
      () => (afterRead = fail('backup.damaged')),
      'backup.damaged',
      [false],
    ],
    [
      'a staged file is incomplete',
      () => beforeCheck(() => truncateSync(join(node.pathOf(findVolume('restoring')), 'file'), 1)),
      'missing or incomplete',
      [],
    ],
    [
      'the node cannot swap volumes',
      () => prepend(volumeScripts.probe, 'exit 1'),
      'could not be written',
      [],
    ],
  ])('does not stop the service if %s', async (_, arrange, message, recorded) => {
    arrange()
    expect(await restore()).toMatch(new RegExp(`^failed.*${message}`))
    expect([[...node.volumes.keys()], node.read('data'), swarm.scaled]).toEqual([['data'], OLD, []])
    expect(recordLoad.mock.calls.map(([, result]) => 'holds' in result)).toEqual(recorded)
  })

  test.each<[string, string, string, Record<string, string>]>([
    ['a container starts', 'other', 'running', {}],
    ['a task is about to start', 'other.1', 'created', { 'com.docker.swarm.task.id': 'other' }],
    ['a backup reads the volume', 'swarmdeck-backup-1', 'created', {}],
  ])('keeps the data and restarts the service if %s meanwhile', async (_, name, state, Labels) => {
    afterRead = () => node.addContainer(name, { ...mountOf('data'), Labels }, state)
    node.intercept = ({ line }) => (line === 'GET /tasks/other' ? { Status: { State: 'ready' } } : undefined)
    expect(await restore()).toMatch(/^failed: data is still in use/)
    expect([node.read('data'), swarm.scaled]).toEqual([OLD, ['web=0', 'web=1']])
  })

  test('keeps the data if the user stops the restore before the swap', async () => {
    const stop = new AbortController()
    node.intercept = ({ line }) => void (line.endsWith('/exec') && stop.abort())
    expect(await restore(undefined, {}, stop.signal)).toMatch(/^stopped/)
    expect([[...node.volumes.keys()], node.read('data')]).toEqual([['data'], OLD])
  })

  test('does not use the volume in which another restore keeps the previous data', async () => {
    node.intercept = ({ line }) =>
      void (line.includes('-before-') && node.addVolume(line.split('/')[2] ?? ''))
    expect(await restore()).toMatch(/^failed: Another restore/)
    expect(node.read('data')).toEqual(OLD)
  })

  test('fails, and leaves only the original volume, if the swap is rolled back', async () => {
    prepend(volumeScripts.swap, failMove('*restoring*'))
    expect(await restore()).toMatch(/^failed.*was not changed/)
    expect([[...node.volumes.keys()], node.read('data')]).toEqual([['data'], OLD])
  })

  test('completes a swap that was killed between its renames, and keeps the previous data', async () => {
    prepend(volumeScripts.swap, failMove('*restoring*', 'exit 137'))
    expect(await restore()).toMatch(/^failed/)
    expect([...node.volumes.keys()].map((name) => node.read(name))).toEqual([RESTORED, OLD])
  })

  test('keeps the staged data if an interrupted swap cannot be completed', async () => {
    node.onScript = (script) => `${failMove('*restoring*', 'exit 137')}\n${script}`
    expect(await restore()).toMatch(/^failed/)
    expect(['restoring', 'before'].map((name) => node.read(findVolume(name)))).toEqual([RESTORED, OLD])
  })

  test('fails if the volume does not have the restored files after the swap', async () => {
    prepend(volumeScripts.swap, 'exit 0')
    expect(await restore()).toMatch(/^failed.*missing or incomplete in data\./)
  })

  test('fails if the service restarts on a node without the restored data', async () => {
    for (const service of swarm.services.values()) service.node = 'node2'
    expect(await restore()).toMatch(/^failed: web is not using the restored data: it runs on node2/)
  })

  test('refuses a volume whose data is not in Docker’s folder', async () => {
    node.intercept = ({ line }) =>
      line.includes('-restoring-') && line.startsWith('GET') && node.volumes.size > 1
        ? { Name: 'staging', Mountpoint: '/mnt/disk/staging' }
        : undefined
    expect(await restore()).toContain('cannot be replaced in place')
  })
})

describe('a restore into a new volume', () => {
  test.each([
    ['can', ''],
    ['cannot', 'exit 1'],
  ])(
    'never writes to a volume that appeared after the plan, if the node %s swap volumes',
    async (_, probe) => {
      node.onScript = (script) => {
        node.addVolume('copy', {}, OLD)
        return `${probe}\n${script}`
      }
      expect(await restore(NEW_VOLUME)).toContain('already has a volume named copy')
      expect([[...node.volumes.keys()], node.read('copy')]).toEqual([['copy'], OLD])
    },
  )

  test.each([
    ['can', ''],
    ['cannot', 'exit 1'],
  ])('keeps the volume only if it is complete, if the node %s swap volumes', async (_, probe) => {
    prepend(volumeScripts.probe, probe)
    expect(await restore(NEW_VOLUME)).toMatch(/^converged/)
    afterRead = fail('backup.damaged')
    expect(await restore({ ...NEW_VOLUME, volume: 'partial' })).toMatch(/^failed/)
    expect([[...node.volumes.keys()], node.read('copy')]).toEqual([['copy'], RESTORED])
  })

  describe('for a service', () => {
    const into = { ...NEW_VOLUME, move: true }
    const readMount = () => node.containers.get('web.1')?.config.HostConfig.Mounts[0]?.Source
    beforeEach(() => {
      node.addVolume('data', {}, OLD)
      swarm.addService('web', ['data:/data'])
    })

    test('switches the service to the new volume, pins it to that node, and keeps the old volume', async () => {
      expect(await restore(into)).toMatch(/^converged/)
      expect([readMount(), node.read('copy'), node.read('data')]).toEqual(['copy', RESTORED, OLD])
      expect(swarm.services.get('id-web')?.spec.TaskTemplate.Placement?.Constraints).toEqual([
        'node.hostname==node1',
      ])
    })

    test('does not switch the service if the backup is damaged', async () => {
      afterRead = fail('backup.damaged')
      expect([await restore(into), readMount()]).toEqual([expect.stringMatching(/^failed/), 'data'])
    })

    test('records where the current data is, only after the restore', async () => {
      const recordRestore = vi.fn()
      const action = {
        kind: 'backup.restore',
        destination: '',
        copy: '',
        name: '',
        stackFile: false,
      } as const
      const { verify } = await restoreBackup({ ...action, into }, createContext({ recordRestore }))
      expect(recordRestore).not.toHaveBeenCalled()
      await verify?.(swarm.steps, signal)
      expect(recordRestore.mock.calls).toMatchObject([[{ volume: 'copy', users: [{ name: 'web' }] }]])
    })
  })

  test('names a partly restored volume that cannot be removed', async () => {
    prepend(volumeScripts.probe, 'exit 1')
    afterRead = fail('backup.damaged')
    node.intercept = ({ line }) => {
      if (line === 'DELETE /volumes/copy') throw new DockerApiError(500, 'busy')
    }
    const action = { kind: 'backup.restore', destination: '', copy: '', name: '', stackFile: false } as const
    const accepted = await restoreBackup({ ...action, into: NEW_VOLUME }, createContext())
    await swarm.run(async () => accepted)
    expect(accepted.leftovers?.()).toEqual([expect.stringContaining('copy was only partly restored')])
  })
})

describe('a restore in place of a host folder', () => {
  beforeEach(() => {
    node.write('/srv/app', { ...OLD, 'lib/media/film': 'only copy', 'cache/page': 'only copy' })
    swarm.addService('web', ['/srv/app:/data'])
    const excluded = [{ path: 'lib/media' }, { path: 'cache' }]
    backup = { ...backup, name: '/srv/app', hostPath: { path: '/srv/app', isFile: false, excluded } }
    archive = { ...RESTORED, 'lib/media/': '', 'cache/': '' }
  })

  test('keeps the folders that the backup omits and the mounts that it lacks, and sets the rest aside', async () => {
    node.write('/srv/app', { 'new/upload': 'only copy' })
    swarm.addService('uploads', ['/srv/app/new:/uploads'])
    expect(await restore()).toMatch(/^converged/)
    const kept = { 'lib/media/film': 'only copy', 'cache/page': 'only copy', 'new/upload': 'only copy' }
    expect(node.read('/srv/app')).toEqual({ ...RESTORED, ...kept })
    const [before = '', ...others] = readdirSync(node.pathOf('/srv')).sort()
    expect([node.read(`/srv/${before}`), others]).toEqual([OLD, ['app']])
    expect(swarm.scaled).toEqual(['web=0', 'uploads=0', 'web=1', 'uploads=1'])
    // A link in the backup must not lead out of the staging folder.
    const writable = node.created
      .filter(({ config }) => config.Entrypoint[0] === 'none')
      .flatMap(({ config }) => config.HostConfig.Mounts.filter(({ ReadOnly }) => !ReadOnly))
    expect(writable).toMatchObject([{ Source: expect.stringContaining('/srv/.swarmdeck-restoring-') }])
  })

  test('fails if an omitted folder cannot be put back', async () => {
    prepend(hostScripts.swap, failMove('*before*/lib/media'))
    expect(await restore()).toMatch(/^failed.*could not be put back/)
  })

  test('keeps all files, and leaves the service stopped, if the swap is killed', async () => {
    prepend(hostScripts.swap, failMove('*/volume/lib', 'kill -9 $$; exit 137'))
    expect(await restore()).toMatch(/^failed.*web is still stopped/)
    expect(swarm.scaled).toEqual(['web=0'])
    expect(Object.values(node.read('/srv'))).toEqual(expect.arrayContaining(['old', 'restored', 'only copy']))
    expect(findVolume('restoring')).not.toBe('')
  })

  test('writes nothing through a link to a system folder', async () => {
    prepend(hostScripts.resolve, 'mkdir -p etc; mv srv/app etc/ssh; ln -s ../etc/ssh srv/app')
    expect(await restore()).toMatch(/^failed.*belongs to the system/)
    expect([readdirSync(node.pathOf('/etc')), swarm.scaled]).toEqual([['ssh'], []])
  })
})

describe('a restore in place of a share', () => {
  beforeEach(() => {
    for (const each of [node, swarm.node2]) each.addVolume('data', { DriverOpts: NFS_OPTIONS }, OLD)
    swarm.addService('web', ['data:/data'])
  })

  test('waits for the containers of other nodes', async () => {
    afterRead = () => swarm.node2.addContainer('other', mountOf('data'))
    expect(await restore()).toMatch(/^failed: data is still in use by other/)
    expect(node.read('data')).toEqual(OLD)
  })

  test('leaves the service stopped if the swap may still be running', async () => {
    node.intercept = ({ line }) => {
      const container = node.containers.get(line.split('/')[2] ?? '')
      if (container?.config.Entrypoint[2] !== shareScripts.swap) return
      container.state = 'running'
      throw new DockerApiError(500, 'no response')
    }
    expect(await restore()).toMatch(/^failed.*web is still stopped/)
    expect(swarm.scaled).toEqual(['web=0'])
  })
})

describe('a restore during a rebuild', () => {
  const share = { address: 'nas:/srv', volume: { driver: 'local', options: NFS_OPTIONS } }
  const onRestored = vi.fn<() => void>()
  beforeEach(() => void onRestored.mockReset())

  const rebuild = (target: Partial<Parameters<typeof restoreIntoNewVolume>[0]>, stop = signal) => {
    const defaults = { backup, node: manager('node1'), volume: 'data', server: null, database: null, share }
    const deps = { tools: createContext().tools, steps: swarm.steps, onRestored }
    return fastForward(() => runToEnd(restoreIntoNewVolume({ ...defaults, ...target }, deps, stop))).then(
      ({ state }) => state,
      String,
    )
  }

  test.each<[string, Files, string, Files]>([
    ['is empty', {}, 'done', RESTORED],
    ['has files', OLD, 'skipped', OLD],
    ['was partly filled', { '.swarmdeck-restoring-1/swapping': '' }, 'incomplete', {}],
  ])('handles a share that %s', async (_, files, result, expected) => {
    node.addVolume('data', { DriverOpts: NFS_OPTIONS }, files)
    expect(await rebuild({})).toContain(result)
    expect([[...node.volumes.keys()], node.read('data')]).toEqual([['data'], { ...files, ...expected }])
    expect(onRestored).toHaveBeenCalledTimes(result === 'done' ? 1 : 0)
  })

  test('fails if the share cannot be read', async () => {
    node.addVolume('data', { DriverOpts: NFS_OPTIONS })
    prepend(shareScripts.checkEmpty, 'ls() { return 1; }')
    expect(await rebuild({})).toContain('cannot be read')
  })

  test('does not count a stopped restore as restored', async () => {
    const stop = new AbortController()
    afterRead = () => stop.abort()
    expect(await rebuild({ share: null }, stop.signal)).toBe('stopped')
    expect(onRestored).not.toHaveBeenCalled()
  })

  test.each([
    ['before', 'skipped'],
    ['during', 'not empty'],
  ])('does not replace a shared folder that gets files %s the restore', async (when, result) => {
    afterRead = () => node.write('/srv/app', OLD)
    if (when === 'before') afterRead()
    expect(await rebuild({ volume: '/srv/app', hostPath: '/srv/app' })).toContain(result)
    expect(node.read('/srv/app')).toEqual(OLD)
  })

  const folder = { volume: '/home/ann', hostPath: '/home/ann', share: null }

  test('keeps the SSH keys in a home folder, and the folders that the backup omits', async () => {
    const kept = { '.ssh/authorized_keys': 'current', 'media/film': 'only copy' }
    node.write('/home/ann', { ...OLD, ...kept })
    const excluded = [{ path: 'media' }, { path: 'new', owner: `${process.getuid?.()}`, mode: '710' }]
    backup = { ...backup, hostPath: { path: '/home/ann', isFile: false, excluded } }
    archive = { file: 'restored first', '.ssh/authorized_keys': 'old', 'media/': '', 'new/': '', last: '' }
    expect(await rebuild(folder)).toBe('done')
    expect(node.read('/home/ann')).toEqual({ file: 'restored first', last: '', ...kept })
    expect(statSync(node.pathOf('/home/ann/new')).mode & 0o777).toBe(0o710)
  })

  test('does not replace a folder that a container uses', async () => {
    node.write('/home/ann', OLD)
    node.addContainer('other', mountOf('/home/ann'))
    expect(await rebuild(folder)).toContain('still in use by other')
    expect([node.read('/home'), existsSync(node.pathOf('/home/ann'))]).toEqual([{ 'ann/file': 'old' }, true])
  })
})

describe('a restore in place of a dump', () => {
  beforeEach(() => {
    node.write('/srv/db', { PG_VERSION: 'old' })
    swarm.addService('db', ['/srv/db:/var/lib/postgresql/data'], { image: 'postgres:16' })
    backup = { ...backup, kind: 'postgres', name: 'db', service: 'db' }
  })

  test.each<[string, Files, string, string]>([
    ['is loaded', { PG_VERSION: 'restored' }, '', 'restored'],
    ['leaves no data files', {}, '', 'old'],
    ['is only partly copied', { PG_VERSION: 'restored' }, 'cp() { command cp "$@"; return 1; }', 'old'],
  ])('replaces the database only with a complete one: the dump %s', async (_, files, copy, expected) => {
    vi.spyOn(databases, 'loadDatabase').mockImplementation(async (_engine, { volume }) => {
      node.write(volume?.name ?? '', files)
      return '1 table'
    })
    prepend(hostScripts.upload, copy)
    expect(await restore()).toMatch(expected === 'old' ? /^failed/ : /^converged/)
    expect(node.read('/srv/db')).toEqual({ PG_VERSION: expected })
  })
})
