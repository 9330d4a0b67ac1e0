import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { hostWithDisk, type FakeDisk } from '#testing/storage/hostPathFixture.ts'
import { stub } from '#testing/stub.ts'
import { planHostFolders } from './planHostFolders.ts'
import { previewHostFolders } from './prepareHostFolders.ts'
import { toNewService } from './proposals.ts'

interface Scenario {
  readonly path?: string
  readonly target?: string
  readonly user?: string
  readonly labels?: Record<string, string>
  readonly isUnpinned?: boolean
  readonly mayCreate?: boolean
  /** Null if the node is unreachable. */
  readonly node1?: FakeDisk | null
  readonly node2?: FakeDisk
  readonly isNode2Down?: boolean
  readonly live?: { readonly name: string; readonly path: string; readonly running?: number }
  readonly hasRun?: boolean
  readonly isRetry?: boolean
  readonly existing?: readonly string[]
}

async function plan(scenario: Scenario) {
  const { path = '/srv/notes', target = '/data', node1 = {}, node2 = {}, mayCreate = true, live } = scenario
  const specOf = (Source: string) => ({
    Labels: scenario.labels,
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec: {
        Image: 'web',
        User: scenario.user,
        Mounts: [{ Type: 'bind', Source, Target: target }],
      },
      Placement: { Constraints: scenario.isUnpinned ? [] : ['node.hostname==node1'] },
    },
  })
  const Status = { ContainerStatus: { ContainerID: scenario.hasRun ? 'c1' : '' } }
  const fake = await fakeEngine(() => ({ body: [{ Spec: specOf(path).TaskTemplate, Status }] }))
  onTestFinished(() => fake.close())
  const nodes = [
    sampleNode({ id: 'n1', hostname: 'node1' }),
    sampleNode({ id: 'n2', hostname: 'node2', state: scenario.isNode2Down ? 'down' : 'ready' }),
  ]
  const services = (live ? [live] : []).map(({ name, path: used, running = 0 }) =>
    sampleService({
      id: name,
      name,
      running,
      desired: 1,
      data: { hostPaths: [used], written: [used], localVolumes: [] },
    }),
  )
  const current = live?.name === 'web' ? { id: 'web', before: specOf(live.path) } : { id: null, before: null }
  return planHostFolders([{ ...current, name: 'web', after: specOf(path), restarts: false }], {
    engine: fake.engine,
    state: sampleState({ nodes, services }),
    signal: new AbortController().signal,
    mayCreate,
    existing: scenario.existing ?? [],
    retried: new Set(scenario.isRetry ? ['web'] : []),
    nodeHost: async (id) => {
      const disk = id === 'n1' ? node1 : node2
      if (disk === null) throw new Error('unreachable')
      return hostWithDisk(disk)
    },
  })
}

it.each([
  ['unmounted', ['web mounts /mnt/nas, but /mnt/nas is not mounted on node1.']],
  ['mounted', []],
] as const)('checks an existing mount point whose share is %s', async (share, messages) => {
  const { findings } = await plan({ path: '/mnt/nas', node1: { share, folders: ['/mnt/nas'] } })
  expect(findings.map(({ message }) => message)).toEqual(messages)
})

it('does not warn about an unreachable node if the path is known to exist', async () => {
  expect((await plan({ node1: null })).findings).toHaveLength(1)
  expect((await plan({ node1: null, existing: ['/srv/notes'] })).findings).toEqual([])
})

const web = { name: 'web', path: '/srv/notes' }
const onShare = { path: '/mnt/nas/notes', node2: { share: 'mounted' } } as const

it.each<[string, Scenario, object?]>([
  ['a pinned service', {}, { path: '/srv/notes', owner: null }],
  ['a numeric user', { user: '1000:100' }, { owner: '1000:100' }],
  ['a named user', { user: '1st' }, { owner: null }],
  [
    'all nodes of a share',
    { ...onShare, node1: { share: 'mounted' }, isUnpinned: true },
    { shareNodeIds: ['n1', 'n2'] },
  ],
  ['a retry of a first deploy', { live: web, isRetry: true }],
  ['a new mount of an existing service', { live: { ...web, path: '/srv/other' } }],
  [
    'a path in another service’s folder',
    { live: { name: 'files', path: '/srv' }, node1: { folders: ['/srv'] } },
  ],
])('plans one folder for %s', async (_, scenario, folder = {}) => {
  expect(await plan(scenario)).toMatchObject({ folders: [{ node: { id: 'n1' }, ...folder }], findings: [] })
})

it.each<[string, Scenario, string | RegExp]>([
  ['a script', { mayCreate: false, path: '/srv/my notes' }, "sudo mkdir -p '/srv/my notes'"],
  ['a file', { path: '/srv/app.conf' }, 'looks like a file'],
  ['a file in the container', { target: '/etc/app.conf' }, 'looks like a file'],
  ['a relative path', { path: 'notes' }, 'absolute path'],
  ['a system path', { path: '/etc/timezone' }, 'system paths'],
  ['a link to a system path', { node1: { links: { '/srv/notes': '/etc/ssh/notes' } } }, 'system paths'],
  ['an unmounted share', { ...onShare, node1: { share: 'unmounted' } }, 'sudo mount /mnt/nas'],
  ['a share that only another node has', onShare, 'Mount the share on node1'],
  ['a path that is labeled as shared', { labels: { 'swarmdeck.data.shared': '/data' } }, 'Mount the share'],
  ['an unpinned service', { isUnpinned: true }, 'Pin web to one node'],
  ['an unpinned service whose other node is down', { isUnpinned: true, isNode2Down: true }, 'Pin web to one'],
  [
    'a folder that another node has',
    { isUnpinned: true, node2: { folders: ['/srv/notes'] } },
    'folder: node2',
  ],
  ['a service whose working task has left the history', { live: web }, 'web may have used'],
  ['a retry of a service that has run', { live: web, isRetry: true, hasRun: true }, /restore a backup\.$/],
  [
    'the folder of an earlier version',
    { live: { ...web, path: '/srv/other' }, hasRun: true },
    'web has used',
  ],
  [
    'a path in another service’s lost folder',
    { live: { name: 'files', path: '/srv' } },
    'files may have used',
  ],
  ['an unreachable node', { node1: null }, 'SSH connection'],
])('only warns for %s', async (_, scenario, hint) => {
  expect(await plan(scenario)).toMatchObject({
    folders: [],
    findings: [{ severity: 'warning', hint: expect.stringMatching(hint) }],
  })
})

it.each<[string, Scenario]>([
  ['an existing folder', { node1: { folders: ['/srv/notes'] } }],
  ['a running service', { live: { ...web, running: 1 } }],
  ['a template', { path: '/srv/{{.Task.Slot}}' }],
  ['a system path on an unreachable node', { path: '/etc/localtime', node1: null }],
])('reports nothing for %s', async (_, scenario) => {
  expect(await plan(scenario)).toEqual({ folders: [], findings: [] })
})

it('inspects no path for a viewer', async () => {
  const Mounts = [{ Type: 'bind', Source: '/srv/notes', Target: '/data' }]
  const service = toNewService('web', { TaskTemplate: { ContainerSpec: { Mounts } } })
  expect(
    await previewHostFolders(service, stub({ tools: { caller: { access: { role: 'viewer' } } } })),
  ).toEqual([])
})
