import { describe, expect, it } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { passwordFingerprint } from '../../storage/shares/passwordFingerprint.ts'
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import type { VolumesByNode } from '#core/actions/actionTools.ts'
import type { StandaloneVolume } from '../model/inspectNodes.ts'
import { sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { planVolumes, type VolumePlanContext } from './planVolumes.ts'

const node = (hostname: string): SwarmNode => ({
  id: `id-${hostname}`,
  version: 1,
  hostname,
  role: 'worker',
  availability: 'active',
  state: 'ready',
  message: '',
  address: '',
  manager: null,
  engineVersion: '28.5',
  os: 'linux',
  architecture: 'x86_64',
  nanoCpus: 1e9,
  memoryBytes: 1e9,
  generic: {},
  labels: {},
  engineLabels: {},
  plugins: [],
  createdAt: '',
  updatedAt: '',
})
const stackLabels = { 'com.docker.stack.namespace': 'shop' }
const spec = (source: string, volumeOptions: object, constraint = 'node.role == worker') => ({
  Mode: { Replicated: { Replicas: 2 } },
  TaskTemplate: {
    ContainerSpec: {
      Mounts: [{ Type: 'volume', Source: source, Target: '/m', VolumeOptions: volumeOptions }],
    },
    Placement: { Constraints: [constraint] },
  },
})
const live = (name: string, of: object): LiveService => ({
  id: name,
  version: 1,
  name,
  stack: 'shop',
  labels: stackLabels,
  spec: { ...of },
  status: { runs: null, running: 2, desired: 2, paused: false },
})
const service = (of: object, existing: LiveService | null = null, changes = true): DesiredService => ({
  key: 'web',
  name: 'shop_web',
  spec: { ...of },
  live: existing,
  changes,
  image: 'web',
})
const nodes = [node('node1'), node('node2'), node('node10')]
const noVolumes: VolumesByNode = new Map(nodes.map(({ id }) => [id, []]))
const optionsAsSeen = (options: Record<string, string>) => ({
  options: maskOptions(options),
  passwordMark: passwordFingerprint(options),
})
const volumeOn = (name: string, options: Record<string, string>, ...on: string[]): VolumesByNode =>
  new Map(
    nodes.map(({ id, hostname }) => [
      id,
      on.includes(hostname) ? [{ name, stack: 'shop', ...optionsAsSeen(options) }] : [],
    ]),
  )
const plan = (overrides: Partial<VolumePlanContext>) =>
  planVolumes({
    stack: 'shop',
    desired: [],
    orphans: [],
    live: [],
    nodeVolumes: noVolumes,
    nodes,
    ...overrides,
  })
const local = { driver: 'local' }

describe('a new volume with the key of a standalone volume', () => {
  const findWarnings = (old: Partial<StandaloneVolume>, more: Partial<VolumePlanContext> = {}) => {
    const volume = {
      name: 'old',
      key: 'data',
      project: undefined,
      isMounted: false,
      userImages: [],
      projectImages: [],
      ...old,
    }
    const db = spec(`shop_${volume.key}`, { Labels: stackLabels })
    Object.assign(db.TaskTemplate.ContainerSpec, { Image: 'postgres:15' })
    const web = { TaskTemplate: { ContainerSpec: { Image: 'ghost:5' } } }
    return plan({
      desired: [{ ...service(db), key: 'db', name: 'shop_db' }, service(web)],
      standaloneVolumes: new Map([['id-node2', [volume]]]),
      ...more,
    }).findings.filter(({ code }) => code === 'plan.volumeEmpty')
  }
  const running = (image: string) => ({
    project: 'site',
    userImages: ['postgres'],
    projectImages: ['postgres', image],
  })

  it.each<[string, Partial<StandaloneVolume>, number]>([
    ['a project with the same images', running('docker.io/library/ghost:4'), 1],
    ['a project that builds the same service', running('site-web'), 1],
    ['a removed project with a similar name', { project: 'myshop2' }, 1],
    ['a removed project that the key names', { project: 'ghost', key: 'ghost_data' }, 1],
    ['a plain volume with a distinctive name', { key: 'kuma' }, 1],
    ['another application with the same database', running('gitea/gitea'), 0],
    ['an unrelated project', { project: 'workshop' }, 0],
    ['a project with a generic name', { project: 'app', key: 'app_data' }, 0],
    ['a similar name but another image', { project: 'myshop', userImages: ['redis'] }, 0],
    ['a plain volume with a generic name', { key: 'pgdata' }, 0],
  ])('warns only about the same application: %s', (_, old, count) => {
    expect(findWarnings(old)).toHaveLength(count)
  })

  it('is quiet if a service uses the old volume, or the new one exists', () => {
    const old = { project: 'myshop' }
    expect(findWarnings(old, { allServices: [live('myshop_db', spec('old', {}))] })).toEqual([])
    expect(findWarnings(old, { nodeVolumes: volumeOn('shop_data', local, 'node1') })).toEqual([])
  })
})

describe('a volume declared in the files', () => {
  it('is created separately on each eligible node', () => {
    const { items, findings } = plan({ desired: [service(spec('shop_data', { Labels: stackLabels }))] })
    expect(items).toMatchObject([
      {
        kind: 'volume',
        name: 'shop_data',
        verb: 'create',
        fields: [{ name: 'driver', now: null, after: 'local' }],
        volume: {
          nodes: [{ hostname: 'node1', state: 'absent' }, { hostname: 'node2' }, { hostname: 'node10' }],
        },
      },
    ])
    expect(items[0]?.note).toMatch(
      /^Will be created on each node \(node1, node2 and node10\) .*Each node keeps its own/,
    )
    expect(findings).toMatchObject([
      {
        code: 'plan.dataStays',
        message:
          'The 2 tasks of shop_web may run on different nodes, and each node will keep separate data in shop_data.',
      },
    ])
  })

  it('is created on one node if a constraint pins its service', () => {
    const desired = [service(spec('shop_data', { Labels: stackLabels }, 'node.hostname == node2'))]
    expect(plan({ desired }).items[0]?.note).toBe('Will be created on node2 when a task first mounts it')
  })

  it('causes a warning that suggests its node if the service can move', () => {
    const single = { ...spec('shop_data', { Labels: stackLabels }), Mode: { Replicated: { Replicas: 1 } } }
    const seen = volumeOn('shop_data', local, 'node2')
    const [finding] = plan({ desired: [service(single)], nodeVolumes: seen }).findings
    expect(finding?.message).toMatch(/^shop_web may start without its existing data, because only node2 has/)
    const copies = volumeOn('shop_data', local, 'node1', 'node2')
    expect(plan({ desired: [service(single)], nodeVolumes: copies }).findings[0]?.message).toContain(
      'node1 and node2 each have',
    )
    const running = service(single, live('shop_web', single))
    expect(plan({ desired: [running], nodeVolumes: seen }).findings[0]?.message).toBe(
      'If shop_web moves to another node, its data in shop_data will be left behind.',
    )
    expect(finding?.hint).toContain('node.hostname == node2')
    const everywhere = { ...single, Mode: { Global: {} } }
    expect(plan({ desired: [service(everywhere)], nodeVolumes: seen }).findings).toEqual([])
    const external = { ...spec('shop_data', {}), Mode: {} }
    expect(plan({ desired: [service(external)], nodeVolumes: seen }).findings).toMatchObject([
      { code: 'plan.dataStays' },
    ])
  })

  it.each([
    ['a host folder', {}, {}, 'ext4', 1],
    ['a host folder on NFS', {}, {}, 'nfs4', 0],
    [
      'a read-only volume',
      { Type: 'volume', Source: 'v', VolumeOptions: { Labels: stackLabels }, ReadOnly: true },
      {},
      '',
      0,
    ],
    ['a disposable folder', {}, { 'swarmdeck.data.disposable': '/m' }, 'ext4', 0],
    ['a folder that is marked as shared', {}, { 'swarmdeck.data.shared': '/m' }, 'ext4', 0],
  ])('warns only about writable local data: %s', (_, mount, Labels, fileSystem, count) => {
    const Mounts = [{ Type: 'bind', Source: '/srv/a', Target: '/m', ...mount }]
    const info = { kind: 'folder', realPath: '/srv/a', fileSystem } as const
    const { findings } = plan({
      desired: [service({ Labels, TaskTemplate: { ContainerSpec: { Mounts } } })],
      hostPaths: new Map(nodes.map(({ id }) => [id, new Map([['/srv/a', info]])])),
    })
    expect(findings.filter(({ code }) => code === 'plan.dataStays')).toHaveLength(count)
  })

  it('is pinned to the node that runs its service, by ID if another node has that hostname', () => {
    const single = { ...spec('shop_data', { Labels: stackLabels }), Mode: {} }
    const task = sampleTask({ serviceId: 'shop_web', nodeId: 'id-node2', phase: 'running' })
    const context = {
      desired: [service(single, live('shop_web', single))],
      nodeVolumes: volumeOn('shop_data', local, 'node1', 'node2'),
      tasks: new Map([[task.id, task]]),
    }
    expect(plan(context).findings[0]?.hint).toContain('node.hostname == node2')
    const withNamesake = [...nodes, { ...node('node2'), id: 'id-other' }]
    expect(plan({ ...context, nodes: withNamesake }).findings[0]?.hint).toContain('node.id == id-node2')
  })

  it('is kept on a node that already has it', () => {
    const desired = [service(spec('shop_data', { Labels: stackLabels }))]
    const { items } = plan({ desired, nodeVolumes: volumeOn('shop_data', local, 'node2') })
    expect(items).toMatchObject([{ verb: 'leave', fields: [] }])
    expect(items[0]?.note).toMatch(
      /^Stays on node2; will be created on node1 and node10 when a task moves there/,
    )
  })

  it('causes a warning if a node has it with different options', () => {
    const nfs = {
      DriverConfig: { Name: 'local', Options: { type: 'nfs', device: ':/new' } },
      Labels: stackLabels,
    }
    const added = service(spec('shop_media', nfs))
    const nodeVolumes = volumeOn('shop_media', { driver: 'local', type: 'nfs', device: ':/old' }, 'node10')
    // The preflight refuses to start a service at a second location.
    expect(plan({ desired: [added], nodeVolumes }).findings).toEqual([])
    const { items, findings } = plan({
      desired: [{ ...added, live: stub({ spec: added.spec }) }],
      nodeVolumes,
    })
    expect(items[0]?.volume).toMatchObject({
      asked: { driver: 'local', type: 'nfs', device: ':/new' },
      nodes: [{ state: 'absent' }, { state: 'absent' }, { hostname: 'node10', state: 'differs' }],
    })
    expect(findings).toMatchObject([{ code: 'plan.volumeDiffers', item: 'shop_media', kind: 'volume' }])
    expect(findings[0]?.message).toContain('on node10 with different options (device)')
  })

  it('reports a different password without showing either value', () => {
    const cifs = (password: string) => ({ type: 'cifs', o: `username=web,password=${password}` })
    const of = spec('shop_media', {
      DriverConfig: { Name: 'local', Options: cifs('hush2') },
      Labels: stackLabels,
    })
    const planned = (password: string) =>
      plan({
        desired: [service(of)],
        nodeVolumes: volumeOn('shop_media', { ...local, ...cifs(password) }, 'node1'),
      })
    expect(planned('hush1').findings[0]?.message).toContain('on node1 with different options (password)')
    expect(planned('hush1').items[0]?.volume?.nodes[0]).toMatchObject({ differs: ['password'] })
    expect(JSON.stringify(planned('hush1'))).not.toContain('hush')
    expect(planned('hush2').findings).toEqual([])
  })

  it('never shows its mount password', () => {
    const cifs = { DriverConfig: { Options: { o: 'username=web,password=hush' } }, Labels: stackLabels }
    const result = plan({ desired: [service(spec('shop_media', cifs))] })
    expect(JSON.stringify(result)).not.toContain('hush')
  })

  it('is not created if none of its services changes', () => {
    const of = spec('shop_data', { Labels: stackLabels })
    const desired = [service(of, live('shop_web', of), false)]
    expect(plan({ desired }).items).toMatchObject([
      { verb: 'leave', note: expect.stringMatching(/^Not created yet, because no task has mounted it/) },
    ])
    expect(plan({ desired, nodeVolumes: new Map() }).items[0]?.note).toMatch(
      /node1, node2 and node10 could not be checked/,
    )
  })
})

describe('an external volume', () => {
  it('is accepted with any options', () => {
    const desired = [service(spec('media', {}))]
    const seen = volumeOn('media', { driver: 'local', type: 'nfs' }, 'node1', 'node2', 'node10')
    expect(plan({ desired, nodeVolumes: seen })).toMatchObject({
      findings: [],
      items: [{ verb: 'leave' }],
    })
  })

  it('causes a warning if no node has it', () => {
    const { items, findings } = plan({ desired: [service(spec('media', {}))] })
    expect(items).toMatchObject([{ verb: 'leave' }])
    expect(findings).toMatchObject([{ code: 'plan.volumeMissing', item: 'media' }])
  })
})

describe('a volume that was removed from the files', () => {
  const before = live('shop_db', spec('shop_data', { Labels: stackLabels }))
  const seen = volumeOn('shop_data', local, 'node1')

  it('is kept, with a note in the first plan only', () => {
    const now = plan({ live: [before], nodeVolumes: seen })
    expect(now.items).toMatchObject([
      {
        verb: 'leave',
        note: 'No service in shop mounts this volume anymore. The volume and its data will stay on node1',
      },
    ])
    expect(now.findings).toMatchObject([{ severity: 'note', code: 'plan.volumeLeft' }])
    expect(plan({ nodeVolumes: seen })).toMatchObject({ findings: [], items: [{ name: 'shop_data' }] })
  })

  it('gets no note if it is an earlier copy of a folder', () => {
    const name = 'shop_site_0123abcd'
    const copy = { name, stack: 'shop', ...optionsAsSeen({}), folderDigest: 'digest' }
    const reader = live('shop_web', spec(name, { Labels: stackLabels }))
    const nodeVolumes = new Map(nodes.map(({ id }) => [id, [copy]]))
    expect(plan({ live: [reader], nodeVolumes })).toMatchObject({ findings: [], items: [{ name }] })
  })

  it('is not listed if an unpruned service still mounts it', () => {
    expect(plan({ live: [before], orphans: [before], nodeVolumes: seen })).toEqual({
      items: [],
      findings: [],
    })
  })
})

describe('an external network share that exists on only some nodes', () => {
  const nfs = { driver: 'local', type: 'nfs', o: 'addr=10.0.0.5', device: ':/media' }
  const findingsFor = (seen: VolumesByNode) =>
    planVolumes({
      stack: 'shop',
      desired: [service(spec('media', {}))],
      orphans: [],
      live: [],
      nodeVolumes: seen,
      nodes,
    }).findings

  it('causes a warning that offers to create it on the other nodes', () => {
    const { driver, ...options } = nfs
    expect(findingsFor(volumeOn('media', nfs, 'node1'))).toMatchObject([
      {
        code: 'plan.shareMissing',
        newVolume: { name: 'media', nodes: ['id-node2', 'id-node10'], driver, options },
      },
    ])
    expect(findingsFor(volumeOn('media', nfs, 'node1', 'node2', 'node10'))).toEqual([])
  })

  it('causes a warning if the volume binds a folder', () => {
    const bind = { driver: 'local', type: 'none', o: 'bind', device: '/srv/media' }
    const [finding] = findingsFor(volumeOn('media', bind, 'node1'))
    expect(finding).toMatchObject({
      code: 'plan.shareMissing',
      message: expect.stringContaining('bind mount of /srv/media on node1, but not on node2'),
      hint: expect.stringContaining('node.hostname == node1'),
    })
    expect(finding?.newVolume).toBeUndefined()
    expect(findingsFor(volumeOn('media', bind, 'node1', 'node2', 'node10'))).toEqual([])
  })

  it('causes a warning if the other nodes could not be checked', () => {
    const onlyNode1 = new Map([...volumeOn('media', nfs, 'node1')].slice(0, 1))
    expect(findingsFor(onlyNode1)).toMatchObject([{ code: 'plan.shareMissing' }])
  })

  it('cannot be created from the warning if it needs a password', () => {
    const cifs = { driver: 'local', type: 'cifs', o: 'username=ana,password=secret', device: '//files/media' }
    const [finding] = findingsFor(volumeOn('media', cifs, 'node1'))
    expect(finding?.code).toBe('plan.shareMissing')
    expect(finding?.newVolume).toBeUndefined()
  })
})
