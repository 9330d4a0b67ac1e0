import { beforeEach, describe, expect, it, vi } from 'vitest'
import { byId, manager, nodeOf, taskOf } from '#testing/services/swarmFixtures.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { bindOptions } from '#shared/storage/hostPaths.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { NFS_OPTIONS } from '#testing/backups/servicesAndVolumesFixture.ts'
import * as hostPaths from '#core/hosts/inspectHostPaths.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { pinConstraints, planRestore, proposeRestore, type RestoreAction } from './restorePlan.ts'
import { previewRestore } from './previewRestore.ts'

describe('the constraints of a service whose data is restored on node2', () => {
  const [node1, node2] = [manager('node1', { state: 'down' }), nodeOf('node2', { labels: { disk: 'ssd' } })]
  const nodes = byId([node1, node2, nodeOf('node3')])
  it.each([
    ['pin it to node2 if it had none', [], ['node.hostname==node2']],
    ['drop the lost node', ['node.hostname==node1'], ['node.hostname==node2']],
    ['are unchanged if only node2 meets them', ['node.labels.disk==ssd'], ['node.labels.disk==ssd']],
    [
      'are kept if node2 meets them',
      ['node.role==worker', 'node.labels.zone==a'],
      ['node.role==worker', 'node.hostname==node2'],
    ],
  ])('%s', (_, before, after) => expect(pinConstraints(node2, before, { nodes })).toEqual(after))
})

describe('the plan of a restore', { tags: 'posix' }, () => {
  const PGDATA = '/var/lib/postgresql/data'
  const POSTGRES = { image: 'postgres:16' }
  const GLOBAL: Partial<Service> = { mode: { kind: 'global' } }
  const SHARED = { labels: { 'swarmdeck.data.shared': '/data' } }
  const MOVE = { kind: 'newVolume', volume: 'copy', node: 'node2', move: true } as const

  let swarm: FakeDataSwarm
  let backup: StoredBackup
  let into: RestoreAction['into']
  beforeEach(() => {
    swarm = new FakeDataSwarm()
    backup = backupAt('2026-01-01T00:00:00.000Z', { name: 'data', node: 'node1' })
    into = { kind: 'inPlace' }
  })

  function prepare(tools: Partial<AllTools> = {}, isOwn = true) {
    const action = { kind: 'backup.restore', destination: '', copy: '', name: '', stackFile: false } as const
    const storedBackups = { ...toolsWith({}).storedBackups, find: async () => backup, isOwn: () => isOwn }
    return [{ ...action, into }, swarm.context({ storedBackups, ...tools })] as const
  }
  const plan = () => planRestore(...prepare())
  const listStopped = async () => (await plan()).users.map(({ name }) => name)

  const useVolume = (source = 'data', overrides = {}): void => {
    swarm.addService('web', [`${source}:/data`], overrides)
    backup = { ...backup, name: source }
  }
  const useShare = (): void => {
    for (const node of [swarm.node1, swarm.node2]) node.addVolume('data', { DriverOpts: NFS_OPTIONS })
    useVolume()
  }
  const useDatabase = (mount: string | object = `data:${PGDATA}`): void => {
    swarm.addService('db', [mount], POSTGRES)
    backup = { ...backup, kind: 'postgres', name: 'db', service: 'db', ...POSTGRES }
  }
  const addContainer = (node: 'node1' | 'node2', Source: string) => {
    const mount = { Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target: '/data' }
    swarm[node].addContainer('other', { HostConfig: { Mounts: [mount] } })
  }
  const change = (changes: Partial<StoredBackup>): void => void (backup = { ...backup, ...changes })
  const singleFile = { hostPath: { path: '/srv/app.conf', isFile: true, excluded: [] } }

  const CANNOT_STOP = 'cannot be stopped'
  it.each<[string, () => unknown, string]>([
    ['a container uses the volume', () => [useVolume(), addContainer('node1', 'data')], CANNOT_STOP],
    ['a global service uses the volume', () => useVolume('data', GLOBAL), CANNOT_STOP],
    [
      'a container on another node uses the share',
      () => [useShare(), addContainer('node2', 'data')],
      CANNOT_STOP,
    ],
    [
      'a container writes to a subfolder',
      () => [useVolume('/srv/app'), addContainer('node1', '/srv/app/a')],
      CANNOT_STOP,
    ],
    [
      'a global service writes to the parent folder',
      () => [useVolume('/srv/app'), swarm.addService('agent', ['/srv:/srv', '/srv/app:/app:ro'], GLOBAL)],
      CANNOT_STOP,
    ],
    [
      'a container on another node writes to the shared folder',
      () => [
        useVolume('/srv/app', SHARED),
        swarm.addService('worker', ['/srv/app:/data'], { node: 'node2' }),
        addContainer('node2', '/srv/app'),
      ],
      CANNOT_STOP,
    ],
    [
      'a task uses the share from an unreachable node',
      () => [
        useShare(),
        swarm.addService('worker', ['data:/data'], { node: 'node2' }),
        (swarm.node2.isReachable = false),
      ],
      'from an unreachable node',
    ],
    [
      'a task uses the shared folder from an unreachable node',
      () => [
        useVolume('/srv/app', SHARED),
        swarm.addService('worker', ['/srv/app:/data'], { node: 'node2' }),
        (swarm.node2.isReachable = false),
      ],
      'connection was lost',
    ],
    [
      'no service mounts the path in the manifest',
      () => change({ name: '/srv/private' }),
      'No service mounts',
    ],
    [
      'the folder’s disk is not mounted',
      () => {
        const unmounted = { point: '/srv', type: 'ext4' }
        vi.spyOn(hostPaths, 'inspectHostPaths').mockResolvedValue(
          new Map([['/srv/app', { kind: 'folder', realPath: '/srv/app', fileSystem: 'ext4', unmounted }]]),
        )
        useVolume('/srv/app')
      },
      '/srv is not mounted',
    ],
    [
      'the volume binds a system folder',
      () => [swarm.node1.addVolume('data', { DriverOpts: bindOptions('/etc/ssh').options }), useVolume()],
      'belongs to the system',
    ],
    [
      'a plugin stores the volume',
      () => [swarm.node1.addVolume('data', { Driver: 'plugin' }), useVolume()],
      'cannot be replaced in place',
    ],
    [
      'another restore is running',
      () => [
        useVolume(),
        swarm.node1.addContainer('lock', {
          Labels: { 'swarmdeck.restore-lock': 'data', 'swarmdeck.backup-scratch': 'other-computer 1 a' },
        }),
      ],
      'Another operation is restoring',
    ],
    ['a single file would replace a volume', () => [useVolume(), change(singleFile)], 'is a single file'],
    [
      'a single file would become a volume',
      () => [useVolume('/srv/a'), change(singleFile), (into = MOVE)],
      'is a single file',
    ],
    [
      'the new volume exists',
      () => [useVolume(), swarm.node2.addVolume('copy'), (into = MOVE)],
      'already has a volume',
    ],
    [
      'services would switch from a host folder',
      () => [useVolume('/srv/app'), (into = MOVE)],
      'cannot be switched',
    ],
    ['no service would switch to the new volume', () => (into = MOVE), 'No service mounts a volume'],
    [
      'the service runs another kind of database',
      () => [useDatabase(), change({ kind: 'mysql' })],
      'No service runs',
    ],
    ['the database is in an anonymous volume', () => useDatabase(`:${PGDATA}`), 'cannot be replaced'],
    [
      'the database is in a subpath of the volume',
      () => useDatabase({ Type: 'volume', Source: 'data', Target: PGDATA, VolumeOptions: { Subpath: 'db' } }),
      'subpath',
    ],
    [
      'the volume holds a second database',
      () => [useDatabase(), swarm.addService('cache', ['data:/data'], { image: 'redis:7' })],
      'stores another database',
    ],
  ])('is refused if %s', async (_, arrange, message) => {
    arrange()
    await expect(plan()).rejects.toThrow(message)
  })

  it('is refused if the cluster state lacks a service that mounts the volume', async () => {
    useVolume()
    const state = swarm.state()
    swarm.addService('new', ['data:/data'])
    await expect(planRestore(...prepare({ clusterState: async () => state }))).rejects.toThrow('service new')
  })

  it('is refused if Redis would not read the restored files', async () => {
    swarm.addService('cache', ['data:/data'], { image: 'redis:7' })
    swarm.node1.containers.get('cache.1')?.config.Cmd.push('redis-server', '/etc/redis.conf')
    swarm.node1.onExec = () => ({ stdout: 'dir=/elsewhere' })
    change({ kind: 'redis', name: 'cache', service: 'cache' })
    await expect(plan()).rejects.toThrow('overrides the “dir” setting')
  })

  it.each(['data', '/srv/app'])(
    'stops the services that use %s on its node, or may start there',
    async (source) => {
      const mounts = [`${source}:/data`]
      useVolume(source)
      swarm.addService('reader', [`${source}:/data:ro`])
      swarm.addService('elsewhere', mounts, { node: 'node2' })
      swarm.addService('pending', mounts)
      swarm.addService('pinned', mounts, { constraints: ['node.hostname==node2'] })
      for (const name of ['pending.1', 'pinned.1']) swarm.node1.containers.delete(name)
      expect(await listStopped()).toEqual(['web', 'reader', 'pending'])
      expect((await plan()).mounted).toEqual([{ nodeId: 'id-node1', volume: source }])
    },
  )

  it('stops a service whose only task has ended on another node, because it may start on this one', async () => {
    useVolume('/srv/app')
    swarm.addService('worker', ['/srv/app:/data'], { node: 'node2' })
    const tasks = byId([taskOf('web.1', 'node1'), taskOf('worker.1', 'node2', { phase: 'ended' })])
    const { users } = await planRestore(
      ...prepare({ clusterState: async () => ({ ...swarm.state(), tasks }) }),
    )
    expect(users.map(({ name }) => name)).toEqual(['web', 'worker'])
  })

  it('stops the services on all nodes that mount the share or a folder in it, under any name', async () => {
    const optionsOf = (device: string) => ({ ...NFS_OPTIONS, device })
    useShare()
    for (const [name, device] of Object.entries({ part: ':/srv/part', apart: ':/other' })) {
      swarm.node2.addVolume(name, { DriverOpts: optionsOf(device) })
      swarm.addService(name, [`${name}:/data`], { node: 'node2' })
    }
    const VolumeOptions = { DriverConfig: { Name: 'local', Options: NFS_OPTIONS } }
    swarm.addService('declared', [{ Type: 'volume', Source: 'alias', Target: '/data', VolumeOptions }])
    expect(await listStopped()).toEqual(['web', 'part', 'declared'])
  })

  it('treats a volume that binds a folder as that folder, and keeps the mounts inside it', async () => {
    swarm.node1.addVolume('data', { DriverOpts: bindOptions('/srv/app').options })
    useVolume()
    swarm.addService('inner', ['/srv/app/inner:/data'])
    swarm.addService('omitted', ['/srv/app/db/main:/data'])
    change({ hostPath: { path: '/srv/app', isFile: false, excluded: [{ path: 'db' }] } })
    const keep = [{ path: 'db' }, { path: 'inner', ifMissing: true }]
    expect(await listStopped()).toEqual(['web', 'inner', 'omitted'])
    expect((await plan()).hostPath).toEqual({ path: '/srv/app', keep })
  })

  it('always keeps a mount inside the folder of a database, because no dump has its files', async () => {
    useDatabase(`/srv/db:${PGDATA}`)
    swarm.addService('inner', ['/srv/db/inner:/data'])
    expect((await plan()).hostPath?.keep).toEqual([{ path: 'inner', ifMissing: false }])
  })

  it('tells the preflight which services stop, and which may move away from their other volumes', async () => {
    useVolume()
    const propose = async () => (await proposeRestore(await plan(), prepare()[1])).services
    expect(await propose()).toMatchObject([{ name: 'web', restarts: true }])
    into = MOVE
    const after = { TaskTemplate: { Placement: { Constraints: ['node.hostname==node2'] } } }
    expect(await propose()).toMatchObject([
      { after, mayMove: true, restarts: true, replacedVolumes: ['data'] },
    ])
  })

  const failed = { at: '', passed: false, detail: '' }
  it.each<[Partial<StoredBackup>, string]>([
    [{ swarmId: 'other' }, 'from another swarm'],
    [{ tested: failed }, 'last test or restore of this backup failed'],
    [{ tested: { ...failed, inferred: true } }, 'repository is damaged'],
    [{ inconsistent: true }, 'may be corrupt'],
    [{ empty: true }, 'This backup is empty'],
  ])('warns about a backup with %j, and asks for its name', async (changes, warning) => {
    useVolume()
    change(changes)
    const preview = await previewRestore(...prepare({}, changes.swarmId === undefined))
    expect(preview).toMatchObject({ destructive: true, typedName: 'data' })
    expect(preview.consequences[0]?.text).toContain(warning)
  })

  it('warns that the services would leave their share', async () => {
    useShare()
    change({ volume: { name: 'data', driver: 'local', options: NFS_OPTIONS, labels: {} } })
    into = MOVE
    expect(JSON.stringify(await previewRestore(...prepare()))).toContain('will stop using the share')
  })
})
