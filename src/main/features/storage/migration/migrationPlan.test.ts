// Plans migrations against three fake engines. The first is the manager.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sampleService, sampleTask } from '#testing/shared/samples.ts'
import { share, type ShareInput } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, manager, nodeOf } from '#testing/services/swarmFixtures.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import type { MigrateAction } from './migrationPlan.ts'
import { migrateVolume } from './migrateVolume.ts'
import { previewMigration } from './migrationPreview.ts'

type Options = Readonly<Record<string, string>>
const nodes = [manager('node1'), nodeOf('node2'), nodeOf('node3')]
const tasks = byId([sampleTask({ serviceId: 's1', nodeId: 'id-node2' })])
const data = { written: ['data'], localVolumes: ['data'], hostPaths: [] }
const withReplicas = (replicas: number) => ({
  ...emptyClusterState({ state: 'idle' }),
  synced: true,
  nodes: byId(nodes),
  tasks,
  services: byId([sampleService({ name: 'app', data, mode: { kind: 'replicated', replicas } })]),
})
let state: ReturnType<typeof withReplicas>
const signal = new AbortController().signal

/** The volumes of each node, by name. */
let volumes: Record<string, Record<string, Options>>
let fakes: Map<string, FakeEngine>
beforeEach(async () => {
  volumes = { node1: {}, node2: {}, node3: {} }
  state = withReplicas(2)
  fakes = new Map()
  for (const { id, hostname } of nodes) {
    const fake = await fakeEngine(({ path }) => {
      if (path === '/services') return { body: [service] }
      if (path === '/containers/json') return { body: [] }
      const name = path.replace('/volumes/', '')
      const options = volumes[hostname]?.[name]
      return options && { body: { Name: name, Driver: 'local', Options: options } }
    })
    fakes.set(id, fake)
  }
})
afterEach(() => Promise.all([...fakes.values()].map((fake) => fake.close())))

const service = {
  ID: 's1',
  Version: { Index: 1 },
  Spec: {
    Name: 'app',
    TaskTemplate: {
      ContainerSpec: { Image: 'db', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
    },
    Mode: { Replicated: { Replicas: 2 } },
  },
}
const tools = toolsWith({
  clusterState: async () => state,
  nodeHost: async (id) => ({
    address: `root@${id}`,
    shell: () => Promise.reject(new Error('no shell here')),
    engine: async () => fakes.get(id)!.engine,
    close: async () => {},
  }),
})
const nfs = (path: string, more: Partial<ShareInput> = {}): Options =>
  shareOptions(share.parse({ kind: 'nfs', server: 'nas', path, version: '3', ...more }))
const onAll = (name: string, options: Options): void => {
  for (const each of Object.values(volumes)) each[name] = options
}
const toRequest = (
  overrides: Partial<MigrateAction>,
  unreachable = '',
): Parameters<typeof previewMigration> => {
  const action = {
    kind: 'volume.migrate',
    volume: 'data',
    name: 'data-2',
    driver: 'local',
    labels: {},
  } as const
  const copying = { copy: true, image: 'busybox', stopFirst: true, removeOld: false, stackFile: true }
  const nodeHost: typeof tools.nodeHost = (id) =>
    id === unreachable
      ? Promise.reject(new AppError('ssh.unreachable', 'No route.'))
      : tools.nodeHost(id, signal)
  return [
    { ...action, options: {}, ...copying, ...overrides },
    { engine: fakes.get('id-node1')!.engine, tools: { ...tools, nodeHost }, signal },
  ]
}
const preview = (...args: Parameters<typeof toRequest>) => previewMigration(...toRequest(...args))
const start = (...args: Parameters<typeof toRequest>) => migrateVolume(...toRequest(...args))
const textsOf = ({ consequences }: PreviewBody): string[] => consequences.map(({ text }) => text)

describe('a share that gets new mount options', () => {
  beforeEach(() => onAll('data', nfs('/srv/data')))
  const newer = { version: '4.2', retry: 'soft' } as const

  it('is not copied onto itself, and no service is stopped', async () => {
    const result = await preview({ options: nfs('/srv/data', newer) })
    expect(textsOf(result)).toEqual([
      'The share will be tested before any service is changed.',
      'Both volumes point to the same location, so nothing will be copied.',
      '1 service will switch to the new volume: app.',
      'data and its data will be kept.',
    ])
    expect(result.note).toBe(
      'You can undo this by migrating again with the old mount options. Both volumes use the same files.',
    )
  })

  it('is recognized even if its address is written differently', async () => {
    const result = await preview({ options: nfs('/srv//data/', { ...newer, server: 'NAS' }) })
    expect(textsOf(result)).toContain('Both volumes point to the same location, so nothing will be copied.')
  })

  it('keeps its files if the old volume is removed, so needs no typed confirmation', async () => {
    const result = await preview({ options: nfs('/srv/data', newer), removeOld: true })
    expect(result.typedName).toBeNull()
    expect(result.consequences.at(-1)).toMatchObject({
      text: 'data will be removed from node1, node2 and node3 after the migration.',
      detail:
        'Stopped containers that use the volume will also be removed. The files that the volume points to will be kept.',
    })
  })

  it('is not copied into its own subfolder or parent folder', async () => {
    await expect(preview({ options: nfs('/srv/data/web') })).rejects.toMatchObject({
      field: 'copy',
      message: 'nas:/srv/data/web is inside nas:/srv/data, so the folder would be copied into itself.',
    })
    await expect(preview({ options: nfs('/srv') })).rejects.toMatchObject({
      field: 'copy',
      message: 'nas:/srv/data is inside nas:/srv, so copying would duplicate the files.',
    })
    expect(textsOf(await preview({ options: nfs('/srv'), copy: false }))).toContain(
      'Nothing will be copied, so services will see only the files that are already in data-2, if any.',
    )
  })

  it('is copied to another share by only one node', async () => {
    const result = await preview({ options: nfs('/srv/data-2') })
    expect(textsOf(result)).toContain('The data on node1 will be copied.')
    expect(textsOf(result)).not.toContain('The data on node2 will be copied.')
  })

  it('is copied on every node if the target is a local volume', async () => {
    const copied = textsOf(await preview({})).filter((text) => text.endsWith('will be copied.'))
    expect(copied).toHaveLength(3)
  })
})

describe('local volumes on several nodes', () => {
  it('are not merged into one share', async () => {
    onAll('data', {})
    const options = nfs('/srv/data')
    await expect(preview({ options })).rejects.toMatchObject({
      field: 'copyFrom',
      message:
        'The volume has different data on node1, node2 and node3. Copying from more than one node would mix the data on the share.',
    })
    expect(textsOf(await preview({ options, copyFrom: ['node2'] }))).toContain(
      'The data on node2 will be copied.',
    )
  })

  it('are not migrated while the node that runs the service is unreachable', async () => {
    onAll('data', {})
    await expect(preview({}, 'id-node2')).rejects.toMatchObject({ code: 'ssh.unreachable' })
    await expect(preview({}, 'id-node3')).resolves.toMatchObject({ subject: 'data' })
  })

  it('are not copied to tmpfs', async () => {
    onAll('data', {})
    await expect(preview({ options: { type: 'tmpfs', device: 'tmpfs' } })).rejects.toMatchObject({
      field: 'copy',
    })
  })

  it('can be migrated back only without copying, because the old volume still exists', async () => {
    onAll('data', {})
    const { note } = await preview({})
    expect(note).toBe(
      'You can undo this by migrating data-2 back to data without copying the data. Data written after this migration will stay in data-2.',
    )
    onAll('data-2', {})
    const back = { volume: 'data-2', name: 'data' }
    await expect(preview(back)).rejects.toMatchObject({ field: 'name' })
    expect((await preview({ ...back, copy: false })).confirm).toBe('Migrate data-2')
  })
})

describe('a migration to a share, with the live copy on node2', () => {
  const options = nfs('/srv/data')
  beforeEach(() => {
    state = withReplicas(1)
    onAll('data', {})
  })

  it.each([{}, { copyFrom: ['node2'] }])(
    'copies the live copy, and may remove the old ones: %j',
    async (from) => {
      const request = { options, removeOld: true, ...from }
      const result = await preview(request)
      expect(textsOf(result).filter((text) => text.endsWith('be copied.'))).toEqual([
        'The data on node2 will be copied.',
      ])
      expect(result.dataRisks).toBeUndefined()
      await start(request)
    },
  )

  it.each(['', 'id-node2'])(
    'copies an old copy only if the loss is accepted (unreachable: %j)',
    async (unreachable) => {
      const request = { options, copyFrom: ['node1'] }
      expect((await preview(request, unreachable)).dataRisks).toMatchObject([
        { text: 'The current data of data on node2 will not be copied.' },
      ])
      await expect(start(request, unreachable)).rejects.toMatchObject({ code: 'data.atRisk' })
      await start({ ...request, acceptDataLoss: true }, unreachable)
    },
  )

  it('does not copy an old copy while the node of a stopped service is unreachable', async () => {
    const stopped = { ...state.services.get('s1')!, constraints: ['node.hostname==node2'] }
    state = { ...state, tasks: new Map(), services: byId([stopped]) }
    await expect(start({ options }, 'id-node2')).rejects.toMatchObject({ code: 'ssh.unreachable' })
  })

  it('may leave the copy of another replica behind, but does not delete it', async () => {
    state = withReplicas(2)
    const request = { options, copyFrom: ['node2'] }
    expect((await start(request)).warnings).toContain(
      'The current data of data on node1 and node3 will not be copied.',
    )
    await expect(start({ ...request, removeOld: true })).rejects.toThrow('will be deleted without a copy')
  })
})

describe('a new name that is already taken on a node', () => {
  const expectedError = {
    code: 'input.invalid',
    field: 'name',
    message:
      'node3 already has a volume named data-2 with different options. Tasks there would mount that volume instead of the new one.',
    hint: 'Choose another name, or remove the existing volume data-2 first.',
  }
  beforeEach(() => {
    volumes['node1'] = { data: {} }
    volumes['node3'] = { 'data-2': nfs('/srv/wrong') }
  })

  it('is rejected with or without a copy', async () => {
    const options = nfs('/srv/data')
    await expect(preview({ options, copy: false })).rejects.toMatchObject(expectedError)
    await expect(preview({ options })).rejects.toMatchObject(expectedError)
  })

  it('reuses the existing volume if there is no copy and no options, which undoes a migration', async () => {
    const { intro } = await preview({ copy: false })
    expect(intro).toBe(
      'data-2 already exists and will not be changed. Services that use data will switch to data-2.',
    )
  })

  it('is accepted if the existing volume has the requested options', async () => {
    const result = await preview({ options: nfs('/srv/wrong') })
    expect(textsOf(result)).toContain('The data on node1 will be copied.')
  })
})
