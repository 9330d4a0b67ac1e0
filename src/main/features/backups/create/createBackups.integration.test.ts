// @module-tag posix
// Runs whole backups on fake nodes.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { zstdDecompressSync } from 'node:zlib'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import {
  fromTar,
  toTar,
  type Exec,
  type ExecOutput,
  type FakeNode,
  type Files,
} from '#testing/backups/fakeNode.ts'
import { MemoryStorage, repositoryIn } from '#testing/backups/memoryStorage.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import { bindOptions } from '#shared/storage/hostPaths.ts'
import * as shareMounts from '#core/state/health/shareMounts.ts'
import * as hostPaths from '#core/hosts/inspectHostPaths.ts'
import type { BackupData, ScopedBackups, StoredBackup } from '../backupTypes.ts'
import * as fullBackups from '../sqlite/archiveWithSqlite.ts'
import * as incrementalBackups from '../sqlite/snapshotWithSqlite.ts'
import type { SqliteGuard } from '../sqlite/sqliteGuard.ts'
import type { BackupAction } from './backupPlan.ts'
import { findObstacle } from './retryPlan.ts'
import { createBackups } from './createBackups.ts'
import * as unpausing from './scheduleUnpause.ts'
import { isBackedUp } from './isBackedUp.ts'

const { signal } = new AbortController()
const POSTGRES = { image: 'postgres:16' }
const PGDATA = '/var/lib/postgresql/data'
const RULE = { caller: { via: 'rest', user: 'tester', ruleId: 'nightly' } } as const

let swarm: FakeDataSwarm
let node: FakeNode
let isIncremental: boolean
let stored: Array<StoredBackup & { readonly files: Files }>
/** The states of the other containers during each read of the data, such as `web.1 paused`. */
let reads: string[][]
/** Can replace the response to a read. */
let onRead: () => unknown
const prune = vi.fn<ScopedBackups['prune']>()

const listStates = (): string[] =>
  [swarm.node1, swarm.node2]
    .flatMap(({ containers }) => [...containers.values()])
    .flatMap(({ name, state }) => (name.startsWith('swarmdeck-') ? [] : `${name} ${state}`))

function read(): unknown {
  reads.push(listStates())
  return onRead()
}

beforeEach(() => {
  swarm = new FakeDataSwarm()
  node = swarm.node1
  isIncremental = false
  stored = []
  reads = []
  onRead = () => undefined
  prune.mockReset().mockResolvedValue({ deleted: [], notes: [] })
  for (const each of [node, swarm.node2])
    each.intercept = ({ line }) => (/^GET .*\/archive$/.test(line) ? read() : undefined)
  node.onExec = ({ script }) => {
    if (!script.includes('restic backup')) return { stdout: script.includes('restic') ? '' : 'ready\n' }
    read()
    return { stdout: `{"snapshot_id":"${'a'.repeat(64)}"}\n` }
  }
})

async function consume(data: BackupData): Promise<Files> {
  if ('zstd' in data) return fromTar(zstdDecompressSync(await buffer(data.zstd)))
  if (!('repository' in data)) return { dump: String(await buffer(data)) }
  return { snapshot: (await data.createSnapshot()).id }
}

function backUp(changes: Partial<BackupAction> = {}, tools: Partial<AllTools> = {}) {
  const storedBackups: ScopedBackups = {
    ...toolsWith({}).storedBackups,
    isIncremental: () => isIncremental,
    chooseRepository: async () => 'repo-1',
    openRepository: async () => repositoryIn(new MemoryStorage()),
    listOwn: async () => [],
    listWrittenSince: () => stored,
    prune,
    add: async (_, backup, data) => {
      const files = await consume(data)
      const added = backupAt('2026-01-01T00:00:00.000Z', { ...backup, inconsistent: data.isInconsistent?.() })
      stored.push({ ...added, files })
      return added
    },
  }
  const action = { kind: 'backup.create', destination: 'nas', sources: [], meanwhile: 'pause' } as const
  const context = swarm.context({ storedBackups, ...tools })
  return swarm.run(() => createBackups({ ...action, sources: [], ...changes }, context))
}

const fail = (code: AppError['code']) => (): never => {
  throw new AppError(code, `Failed with ${code}.`)
}
const volumeOn = (volume: string, on = 'node1'): Partial<BackupAction> => ({
  sources: [{ kind: 'volume', volume, node: on }],
})

describe.each([false, true])('a backup (incremental: %s)', (incremental) => {
  beforeEach(() => void (isIncremental = incremental))

  test.each([
    ['pause', ['web.1 paused', 'agent.1 paused']],
    ['stop', ['agent.1 paused']],
  ] as const)(
    'reads a volume only while its writers %s, and then resumes them',
    async (meanwhile, states) => {
      swarm.addService('web', ['data:/data'])
      swarm.addService('agent', ['data:/data'], { mode: { kind: 'global' } })
      expect(await backUp({ meanwhile })).toMatch(/^converged/)
      expect([reads, listStates().sort()]).toEqual([[states], ['agent.1 running', 'web.1 running']])
      const mounts = node.created.flatMap(({ config }) => config.HostConfig.Mounts)
      expect(mounts.filter(({ Source, ReadOnly }) => Source !== '' && !ReadOnly)).toEqual([])
      expect(prune).toHaveBeenCalledOnce()
    },
  )

  test.each(['pause', 'stop'] as const)(
    'resumes the writers after a failure during a %s',
    async (meanwhile) => {
      swarm.addService('web', ['data:/data'])
      onRead = fail('backup.destinationFull')
      node.onExec = ({ script }) => ({ code: script.includes('restic backup') ? 1 : 0 })
      expect(await backUp({ meanwhile })).toMatch(/^failed/)
      expect([listStates(), stored, prune.mock.calls]).toEqual([['web.1 running'], [], []])
    },
  )

  test('pauses a database that is copied as files, even if services may keep running', async () => {
    swarm.addService('db', [`data:${PGDATA}`], { ...POSTGRES, labels: { 'swarmdeck.backup': 'volume' } })
    await backUp({ meanwhile: 'run' })
    expect(reads).toEqual([['db.1 paused']])
  })

  describe('of a standalone database', () => {
    const Mounts = [{ Type: 'volume', Source: 'data', Target: PGDATA }]
    const addDatabase = (Image = POSTGRES.image) => node.addContainer('db', { Image, HostConfig: { Mounts } })

    test('pauses it, and lets its node end the pause after ten minutes', async () => {
      const scheduleUnpause = vi.spyOn(unpausing, 'scheduleUnpause')
      addDatabase()
      expect(await backUp({ meanwhile: 'run' })).toMatch(/^converged/)
      expect([reads, listStates()]).toEqual([[['db paused']], ['db running']])
      expect(scheduleUnpause.mock.calls).toMatchObject([[{}, { paused: ['db'], afterMs: 600_000 }, {}]])
    })

    test('pauses an unrecognized server', async () => {
      addDatabase('example/db')
      const { intercept, onExec } = node
      node.onExec = (exec) => (exec.script === 'WiredTiger' ? { stdout: '/data/PG_VERSION\n' } : onExec(exec))
      node.intercept = (request) =>
        request.line.endsWith('/top') ? { Processes: [['postgres']] } : intercept(request)
      await backUp({ meanwhile: 'run' })
      expect(reads).toEqual([['db paused']])
    })

    test('discards a copy during which the pause ended', async () => {
      const database = addDatabase()
      onRead = () => void (database.state = 'running')
      expect(await backUp({ meanwhile: 'run' })).toMatch(/^failed.*changed while/)
      expect(stored).toEqual([])
    })

    test('ignores a container that was never started', async () => {
      addDatabase()
      const { name } = node.addContainer('unused', { HostConfig: { Mounts } }, 'created')
      const { intercept } = node
      node.intercept = (request) => {
        if (request.line === `POST /containers/${name}/pause`) throw new DockerApiError(409, 'is not running')
        return intercept(request)
      }
      expect(await backUp({ meanwhile: 'run' })).toMatch(/^converged/)
    })
  })

  test('pauses the writers of a share on all nodes', async () => {
    for (const each of [node, swarm.node2]) each.addVolume('data', { DriverOpts: NFS_OPTIONS })
    swarm.addService('web', ['data:/data'])
    swarm.addService('worker', ['data:/data'], { node: 'node2' })
    await backUp()
    expect(reads).toEqual([['web.1 paused', 'worker.1 paused']])
  })

  test('fails, marks the backup and deletes nothing if a SQLite database may be corrupt', async () => {
    const scheduleUnpause = vi.spyOn(unpausing, 'scheduleUnpause')
    const readDatabase = async (guard: SqliteGuard): Promise<void> => {
      const shell = await guard.openShell(signal)
      if (shell !== null) await guard.readPaused(shell, [], async () => async () => void read(), signal)
      guard.markInconsistent('volume/app.db', 'otherWriter')
    }
    vi.spyOn(fullBackups, 'archiveWithSqlite').mockImplementation(async function* (guard, sources) {
      await readDatabase(guard)
      yield* sources.readCompressed()
    })
    vi.spyOn(incrementalBackups, 'snapshotWithSqlite').mockImplementation((guard, sources) =>
      readDatabase(guard).then(sources.create),
    )
    swarm.addService('web', ['data:/data'])
    expect(await backUp({ meanwhile: 'run' })).toMatch(/^failed.*may be corrupt/)
    expect(reads).toEqual([['web.1 paused'], ['web.1 running']])
    expect([stored, prune.mock.calls]).toMatchObject([[{ inconsistent: true }], []])
    expect(scheduleUnpause.mock.calls).toMatchObject([[{}, { paused: ['web.1'] }, {}]])
  })

  test('does not save an empty volume in place of one that was removed', async () => {
    node.addVolume('data')
    node.intercept = ({ line }) => void (line === 'GET /volumes/data' && node.volumes.clear())
    expect(await backUp({ ...volumeOn('data'), meanwhile: 'run' })).toMatch(
      /^failed: There is no volume named/,
    )
    expect([stored, node.volumes.size]).toEqual([[], 0])
  })

  test('hides the folders that it omits, and records them for the restore', async () => {
    const attributes = { owner: '1:1', mode: '750' }
    vi.spyOn(hostPaths, 'inspectHostPaths').mockImplementation(
      async (_, paths) =>
        new Map(
          paths.map((path) => [path, { kind: 'folder', realPath: path, fileSystem: 'ext4', attributes }]),
        ),
    )
    node.write('/srv/app', { file: 'saved', 'media/film': 'omitted' })
    swarm.addService('web', ['/srv/app:/data'])
    await backUp({ exclude: ['/srv/app/media'] })
    expect(stored).toMatchObject([{ hostPath: { excluded: [{ path: 'media', ...attributes }] } }])
    const targets = node.created.flatMap(({ config }) => config.HostConfig.Mounts.map(({ Target }) => Target))
    expect(targets).toContain('/volume/media')
  })
})

test.each([
  ['run', /^failed.*may be paused for only 10 minutes/, 1],
  ['pause', /^converged/, 2],
] as const)(
  'limits a database’s pause unless the user chose it (%s)',
  async (meanwhile, result, copyCount) => {
    const Mounts = [{ Type: 'volume', Source: 'data', Target: PGDATA }]
    node.addContainer('db', { Image: POSTGRES.image, HostConfig: { Mounts } })
    node.write('data', { file: randomBytes(1 << 22).toString('hex') })
    const add = vi.fn<ScopedBackups['add']>(async (_, backup, data, aborted) => {
      if ('zstd' in data) await data.zstd[Symbol.asyncIterator]().next()
      await pause(600_000, aborted)
      aborted.throwIfAborted()
      return backupAt('2026-01-01T00:00:00.000Z', backup)
    })
    const storedBackups = { ...toolsWith({}).storedBackups, add, prune, listWrittenSince: () => [] }
    const caller = { ...RULE.caller, ruleId: `slow-${meanwhile}` }
    const retry = { ...caller, retryingSince: new Date().toISOString() }
    for (const each of [caller, retry])
      expect(await backUp({ meanwhile }, { storedBackups, caller: each })).toMatch(result)
    expect([add.mock.calls.length, listStates()]).toEqual([copyCount, ['db running']])
  },
)

test('pauses the other writers of the folder that a volume binds', async () => {
  node.addVolume('data', { DriverOpts: bindOptions('/srv/app').options })
  swarm.addService('web', ['data:/data'])
  swarm.addService('uploads', ['/srv/app/uploads:/data'])
  await backUp(volumeOn('data'))
  expect(reads).toEqual([['web.1 paused', 'uploads.1 paused']])
})

test('leaves a container paused if someone else paused it', async () => {
  swarm.addService('web', ['data:/data'])
  node.addContainer(
    'other',
    { HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/' }] } },
    'paused',
  )
  await backUp()
  expect(listStates()).toEqual(['web.1 running', 'other paused'])
})

test('records the pause on the node, and ends it after an outage', async () => {
  swarm.addService('web', ['data:/data'])
  onRead = () => {
    node.isReachable = false
    setTimeout(() => (node.isReachable = true), 5000)
  }
  await backUp()
  expect(listStates()).toEqual(['web.1 running'])
  expect(node.created.at(-1)?.config.Labels).toMatchObject({ 'swarmdeck.backup-paused': 'web.1' })
})

test('ends the pause on a new connection if the first one was closed', async () => {
  swarm.addService('web', ['data:/data'])
  const first = { ...node.host }
  onRead = () => void (first.engine = fail('cancelled'))
  await backUp(
    {},
    {
      nodeHost: async (id) => (id !== 'id-node1' ? swarm.node2.host : reads.length === 0 ? first : node.host),
    },
  )
  expect([reads, listStates()]).toEqual([[['web.1 paused']], ['web.1 running']])
})

test.each([
  [true, 'forget', /^converged/],
  [false, 'releaseLater', /^failed.*could not be unpaused/],
])('journals the pause until it has ended (node responds: %s)', async (responds, end, result) => {
  swarm.addService('web', ['data:/data'])
  onRead = () => void (node.isReachable = responds)
  const calls: string[] = []
  const pauses = {
    note: () => void calls.push(...listStates()),
    forget: () => void calls.push('forget'),
    releaseLater: () => void calls.push('releaseLater'),
  }
  expect(await backUp({}, { replicaJournal: { ...toolsWith({}).replicaJournal, pauses } })).toMatch(result)
  expect(calls).toEqual(['web.1 running', end])
})

test('first ends the stops and pauses that an earlier backup left behind', async () => {
  const { model } = swarm.addService('web', ['data:/data'])
  const resumed: string[] = []
  const resumeAbandoned = async (ids: readonly string[]) => void resumed.push(...ids, ...listStates())
  await backUp({}, { replicaJournal: { ...toolsWith({}).replicaJournal, resumeAbandoned } })
  expect(resumed).toEqual([model.id, 'web.1 running', 'id-node1', 'web.1 running'])
})

test('ends the pause if the destination stops reading', async () => {
  swarm.addService('web', ['data:/data'])
  const add: ScopedBackups['add'] = async (_, __, data) => {
    if ('zstd' in data) await data.zstd[Symbol.asyncIterator]().next()
    return fail('backup.destinationFull')()
  }
  await backUp({}, { storedBackups: { ...toolsWith({}).storedBackups, add } })
  expect([reads, listStates()]).toEqual([[['web.1 paused']], ['web.1 running']])
})

test('pauses a database in an anonymous volume instead of stopping it', async () => {
  swarm.addService('db', ['data:/uploads'], POSTGRES)
  await backUp({ ...volumeOn('data'), meanwhile: 'stop' })
  expect([reads, swarm.scaled]).toEqual([[['db.1 paused']], []])
})

test('does not stop a service if the preflight refuses', async () => {
  swarm.addService('web', ['data:/data'])
  expect(await backUp({ meanwhile: 'stop' }, { preflight: fail('data.atRisk') })).toContain('data.atRisk')
  expect(swarm.scaled).toEqual([])
})

test('stops a service that the cached state still shows as stopped for an earlier volume', async () => {
  swarm.addService('web', ['data:/data'])
  const { steps } = swarm
  const cached = steps.state()
  const stopped = [...cached.services].map(
    ([id, each]) => [id, { ...each, mode: { kind: 'replicated', replicas: 0 } }] as const,
  )
  vi.spyOn(steps, 'state').mockReturnValue({ ...cached, services: new Map(stopped) })
  await backUp({ meanwhile: 'stop' })
  expect(reads).toEqual([[]])
})

test('fails if a stopped service cannot be started again', async () => {
  swarm.addService('web', ['data:/data'])
  node.intercept = ({ line }) => {
    if (line.endsWith('/update') && swarm.scaled.length > 0) throw new DockerApiError(400, 'invalid spec')
  }
  expect(await backUp({ meanwhile: 'stop' })).toMatch(
    /^failed: The backup of data was written, but a later step/,
  )
})

test.each<[string, (tar: Buffer) => Buffer]>([
  ['after a file', (tar) => tar.subarray(0, -1024)],
  ['inside a file of zeros', (tar) => Buffer.concat([tar, Buffer.alloc(1)])],
  ['before it begins', () => Buffer.alloc(0)],
])('retries and then fails if Docker ends the archive %s', async (_, truncate) => {
  swarm.addService('web', ['data:/data'])
  const archive = truncate(await toTar({ file: 'text' }))
  onRead = () => Readable.from([archive])
  expect(await backUp()).toMatch(/^failed: Files in data changed/)
  expect([reads.length, stored]).toEqual([3, []])
})

test('fails if one node is unreachable, but backs up the others', async () => {
  swarm.addService('web', ['data:/data'])
  swarm.addService('worker', ['other:/data'], { node: 'node2' })
  node.write('data', { file: 'text' })
  swarm.node2.isReachable = false
  expect(await backUp()).toMatch(/^failed: The volumes on node2 cannot be read/)
  expect(stored).toMatchObject([
    { files: { 'volume/file': 'text' }, mounts: [{ service: 'web', target: '/data' }] },
  ])
})

test('fails if there is nothing to back up', async () => {
  expect(await backUp()).toMatch(/^failed: There is nothing to back up/)
})

test('fails a rule that backs up the volume that a service has left on another node', async () => {
  node.addVolume('data')
  swarm.addService('web', ['data:/data'], { node: 'node2' })
  expect(await backUp(volumeOn('data'), RULE)).toMatch(/^failed.*is out of date/)
  expect(await backUp(volumeOn('data'))).toMatch(/^converged/)
})

test('stores a dump only if it is complete', async () => {
  swarm.addService('db', [`data:${PGDATA}`], POSTGRES)
  const dump = '-- PostgreSQL database cluster dump complete'
  node.onExec = () => ({ stdout: dump.slice(0, -1) })
  expect(await backUp()).toMatch(/^failed: The dump of db is incomplete/)
  node.onExec = () => ({ stdout: dump })
  await backUp()
  expect(stored).toMatchObject([{ kind: 'postgres', image: 'postgres:16', files: { dump } }])
})

describe('files that cannot be read', () => {
  const DENIED = { stdout: 'owner 33:33\nerror find: volume/home: Permission denied\n' }
  const isScan = ({ script }: Exec): boolean => script.endsWith('-scan')
  function onExec(respond: (exec: Exec) => ExecOutput | false): void {
    const fallback = node.onExec
    node.onExec = (exec) => respond(exec) || fallback(exec)
  }
  function addShare(): void {
    node.addVolume('data', { DriverOpts: NFS_OPTIONS })
    swarm.addService('web', ['data:/data'])
  }

  test.each([false, true])('fail before the service stops (incremental: %s)', async (incremental) => {
    isIncremental = incremental
    addShare()
    onExec((exec) => isScan(exec) && DENIED)
    expect(await backUp({ meanwhile: 'stop' })).toMatch(
      /^failed: Some files could not be read in data on node1/,
    )
    expect([stored, swarm.scaled, [...node.containers.keys()]]).toEqual([[], [], ['web.1']])
  })

  test('are archived by their owner', async () => {
    addShare()
    const stdout = await toTar({ 'home/note': 'private' })
    onExec((exec) =>
      exec.user === '33:33' ? exec.script.includes('tar -cf') && { stdout } : isScan(exec) && DENIED,
    )
    await backUp()
    expect(stored).toMatchObject([{ files: { 'volume/home/note': 'private' } }])
  })

  test('are read by restic as their owner, whose other processes cannot trace it', async () => {
    isIncremental = true
    addShare()
    onExec((exec) => isScan(exec) && exec.user === undefined && DENIED)
    expect(await backUp()).toMatch(/^converged/)
    expect(node.created[1]?.config).toMatchObject({ User: '33:65533', HostConfig: { GroupAdd: ['33'] } })
  })

  test('are found if they appear while Docker reads a share', async () => {
    addShare()
    onExec((exec) => isScan(exec) && reads.length > 0 && DENIED)
    expect([await backUp(), stored]).toEqual([expect.stringMatching(/^failed: Some files/), []])
  })

  test.each([
    ['Input/output error', /^failed: Some files/],
    ['Permission denied', /^converged/],
  ])('on Docker’s disk: %s', async (reason, result) => {
    swarm.addService('web', ['data:/data'])
    onExec((exec) => isScan(exec) && { stdout: `error find: volume/home: ${reason}\n` })
    expect(await backUp()).toMatch(result)
  })

  test('are not replaced by the empty folder below an unmounted share', async () => {
    addShare()
    onExec(({ script }) => script.endsWith('-type') && { stdout: 'type ext4\n' })
    expect([await backUp(), stored]).toEqual([expect.stringContaining('was unmounted'), []])
  })

  test('cannot be ruled out on a share without a shell', async () => {
    addShare()
    swarm.addService('api', ['local:/data'])
    node.onExec = () => ({ code: 127 })
    expect(await backUp()).toMatch(/^failed.*no image with a shell/)
    expect(stored).toMatchObject([{ name: 'local' }])
  })

  test('are not assumed to be readable if the connection is lost', async () => {
    swarm.addService('web', ['data:/data'])
    node.intercept = ({ line }) => (line.endsWith('/start') ? fail('link.lost')() : undefined)
    expect([await backUp(), stored]).toEqual([expect.stringContaining('link.lost'), []])
  })

  test('fail after the local data if the share does not mount', async () => {
    addShare()
    swarm.addService('api', ['local:/data'])
    node.intercept = ({ line }) =>
      line.endsWith('/start') && stored.length > 0 ? new Promise(() => {}) : undefined
    expect(await backUp()).toMatch(/^failed.*The share of data on node1 .* within 30 s/)
    expect(stored).toMatchObject([{ name: 'local' }])
  })

  test('fail and resume the service if the share stops responding', async () => {
    addShare()
    const archive = new Readable({ read: () => {} })
    onRead = () => archive
    onExec(({ script }) => {
      if (script !== '/volume') return false
      // The fake node ignores an abort.
      setTimeout(() => archive.destroy(new Error('aborted')), 5000)
      return { stdout: 'dead\n' }
    })
    expect(await backUp()).toMatch(/^failed: The share of data on node1 .* within 30 s/)
    expect([stored, listStates()]).toEqual([[], ['web.1 running']])
  })

  test.each([
    ['the file handle is stale', /^failed.*the file handle is stale/],
    [null, /^converged/],
  ])('on a share with a known problem, which is now: %s', async (problem, result) => {
    addShare()
    const share = {
      address: 'nas:/data',
      server: 'nas',
      volumes: ['data'],
      readOnly: false,
      totalBytes: null,
      freeBytes: null,
    }
    const shares = [{ ...share, nodeId: 'id-node1', problem: 'port 2049 is not responding' }]
    vi.spyOn(swarm.steps, 'state').mockReturnValue({ ...swarm.state(), shares })
    vi.spyOn(shareMounts, 'checkShareMounts').mockResolvedValue([{ ...share, problem }])
    expect(await backUp()).toMatch(result)
    expect(node.created.length === 0).toBe(problem !== null)
  })
})

test('ends a dump if the database’s share stops responding', async () => {
  swarm.addService('db', [`data:${PGDATA}`], POSTGRES)
  node.onExec = ({ script }) => ({ stdout: script === PGDATA ? 'dead\n' : '' })
  const add: ScopedBackups['add'] = (...[, , , watched]) => once(watched, 'abort').then(fail('cancelled'))
  expect(await backUp({}, { storedBackups: { ...toolsWith({}).storedBackups, add } })).toMatch(
    /^failed: The share of db on node1/,
  )
})

test.each([
  [[], /^failed: \/srv\/app\/nas is not mounted on node1/],
  [['/srv/app/nas'], /^converged/],
])('needs the mounts inside a host folder, except for %j', async (exclude, result) => {
  const output =
    'path 0 41ed 0:0 755|\n1 0 8:1 / / rw - ext4 disk rw\n2 1 8:2 / /srv/app/disk rw - xfs disk rw\n'
  const fstab = ['/ ext4 auto', '/srv/app/disk xfs auto', '/srv/app/usb vfat noauto', '/srv/app/nas nfs auto']
  vi.spyOn(hostPaths, 'inspectHostPaths').mockImplementation(async (_, paths) =>
    hostPaths.parseHostPaths(paths, output + fstab.map((line) => `fstab ${line}\n`).join('')),
  )
  node.write('/srv/app', { file: 'text' })
  swarm.addService('web', ['/srv/app:/data'])
  expect(await backUp({ exclude })).toMatch(result)
})

describe('a retry', () => {
  const RETRY = { caller: { ...RULE.caller, retryingSince: '2026-01-01T00:00:00.000Z' } }

  test('copies only the remaining data, and does not stop the other services again', async () => {
    swarm.addService('web', ['data:/data'])
    await backUp({}, RULE)
    swarm.addService('api', ['files:/data'])
    expect(await backUp({ meanwhile: 'stop' }, RETRY)).toMatch(/^converged/)
    expect([stored.map(({ name }) => name), swarm.scaled]).toEqual([
      ['data', 'files'],
      ['api=0', 'api=1'],
    ])
  })

  test('does not follow an error that occurs after the backup is stored', async () => {
    swarm.addService('web', ['data:/data'])
    node.intercept = ({ line }) => {
      if (stored.length > 0 && line.endsWith('/update'))
        throw new DockerApiError(500, 'irreparable WAL error')
    }
    expect(await backUp({ meanwhile: 'stop' })).toContain('was written, but a later step failed')
    expect(stored).toHaveLength(1)
  })

  test('replaces a faulty backup only once', async () => {
    swarm.addService('web', ['data:/data'])
    for (const result of [/^converged/, /^converged/, /^failed/]) {
      expect(await backUp({}, RETRY)).toMatch(result)
      stored = stored.map((each) => ({ ...each, inconsistent: true }))
    }
    expect(stored).toHaveLength(2)
  })

  test.each([{}, POSTGRES])('waits for the node and the destination of %j', async (service) => {
    swarm.addService('db', [`data:${PGDATA}`], service)
    const action: BackupAction = { kind: 'backup.create', destination: 'nas', sources: [], meanwhile: 'run' }
    const find = (tools: Partial<AllTools>, probe = async () => {}) =>
      findObstacle([action], swarm.context({ ...RETRY, ...tools }), probe)
    expect(await find({ nodeHost: async () => fail('ssh.unreachable')() })).toContain('node1')
    expect(await find({}, fail('backup.destinationFull'))).toContain('destinationFull')
    expect(await find({})).toBeNull()
  })
})

test('records that a Redis without a volume is a cache', async () => {
  swarm.addService('redis', [], { image: 'redis:7' })
  const add = vi.fn<ScopedBackups['add']>(fail('backup.destinationFull'))
  await backUp({}, { storedBackups: { ...toolsWith({}).storedBackups, add } })
  expect(add.mock.calls[0]?.[1]).toMatchObject({ kind: 'redis', cache: true })
})

test.each([
  ['--innodb_buffer_pool_size=1G', ['mysql'], []],
  ['--innodb_undo_directory=/var/lib/mysql/undo', ['mysql', 'volume'], [['db.1 paused']]],
])('a database that is configured with %s is backed up as %j', async (setting, kinds, states) => {
  swarm.addService('db', ['data:/var/lib/mysql', '/etc/db.cnf:/etc/mysql/conf.d/db.cnf:ro'], {
    image: 'mariadb:11',
  })
  const { onExec } = node
  node.onExec = (exec) =>
    exec.container.name === 'db.1'
      ? { stdout: `${setting} --port=1\nonly=shop\n-- Dump completed` }
      : onExec(exec)
  await backUp({ sources: [{ kind: 'database', service: 'db' }], meanwhile: 'run' })
  expect([stored.map(({ kind }) => kind), reads]).toEqual([kinds, states])
  expect(stored[0]).toMatchObject({ configOptions: ['--port=1'], onlyDatabase: 'shop' })
})

const DURING_RUN = { createdAt: '2025-12-31T00:30:00.000Z' }
test.each([
  ['all data is newer', {}, {}, true],
  ['the data that the run missed is newer', DURING_RUN, {}, true],
  ['the run made all backups', DURING_RUN, DURING_RUN, false],
  ['one backup is older than the run', { createdAt: '2025-01-01T00:00:00.000Z' }, {}, false],
  ['one backup is at another destination', { destination: 'other' }, {}, false],
  ['one backup is inconsistent', { inconsistent: true }, {}, false],
  ['one service ran without its data', { withoutData: true }, {}, false],
] as const)('checks whether a failed run is made up for if %s', async (_, first, second, expected) => {
  swarm.addService('web', ['data:/data', 'files:/files'])
  await backUp()
  const backups = stored.map((each, index) => ({
    ...each,
    destination: 'nas',
    ...(index === 0 ? first : second),
  }))
  const action: BackupAction = { kind: 'backup.create', destination: 'nas', sources: [], meanwhile: 'run' }
  const run = { since: '2025-12-31T00:00:00.000Z', failedAt: '2025-12-31T01:00:00.000Z' }
  expect(await isBackedUp([action], run, backups, swarm.context(RULE))).toBe(expected)
  const missing: BackupAction = { ...action, sources: [{ kind: 'database', service: 'gone' }] }
  expect(await isBackedUp([action, missing], run, backups, swarm.context(RULE))).toBe(false)
})
