// The fake engine accepts every removal, so only Swarmdeck's own checks protect an object.
import { expect, it, onTestFinished } from 'vitest'
import { action, type ActionOf } from '#shared/actions/index.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { runSteps } from '#testing/nodes/nodeActionFixture.ts'
import { stub } from '#testing/stub.ts'
import { freeDiskSpace } from './freeDiskSpace.ts'
import type { CleanupDeps } from './pruneNodes.ts'
import { removeImages } from './removeImages.ts'

const LONG_AGO = '2020-01-01T00:00:00Z'
const image = (name: string) => ({ Id: `sha256:${name}`, RepoTags: [`${name}:1`] })
const container = (name: string, State: string, fields = {}) => ({
  Id: name,
  Names: [`/${name}`],
  State,
  Image: `${name}:1`,
  Labels: { 'com.docker.swarm.service.name': name },
  ...fields,
})
const spec = (Image: string, Mounts: unknown[] = []) => ({
  Name: 'web',
  TaskTemplate: { ContainerSpec: { Image, Mounts } },
})
const mounting = (Name: string) => ({ Mounts: [{ Type: 'volume', Name }] })

type Objects = Partial<Record<'services' | 'images' | 'containers' | 'volumes' | 'networks', unknown[]>>

async function startNode(
  { services = [], images = [], containers = [], volumes = [], networks = [] }: Objects,
  liveStack = '',
) {
  const lists = bodiesByPath({
    '/services': services,
    '/tasks': [],
    '/system/df': { Images: images },
    '/containers/json': containers,
    '/volumes': { Volumes: volumes },
    '/networks': networks,
  })
  const fake = await fakeEngine((request) => {
    if (request.method === 'DELETE') return { body: [] }
    if (request.query.get('filters')?.includes('"volume"')) return { body: [] }
    return lists(request) ?? { body: { State: { FinishedAt: LONG_AGO } } }
  })
  onTestFinished(fake.close)
  const { engine } = fake
  const deps = stub<CleanupDeps>({
    engine,
    state: {
      services: new Map([['s1', { stack: liveStack }]]),
      nodes: new Map([['n1', { id: 'n1', hostname: 'node1', state: 'ready' }]]),
    },
    tools: {
      nodeHost: async () => fakeHost({ engine }),
      keptImages: async () => [],
      imageUses: { record: () => {}, list: () => [] },
    },
  })
  const everything = { uncertain: true, stopped: true, volumes: true, typedName: 'volumes', keepHours: 0 }
  const prune = stub<ActionOf<'image.prune'>>(
    action.parse({ kind: 'image.prune', nodes: ['n1'], ...everything }),
  )
  const swarm = { tools: stub<Parameters<typeof runSteps>[0]['tools']>({}) }
  return {
    fake,
    pruneEverything: async () => runSteps(swarm, await freeDiskSpace(deps, prune)),
    remove: async (...names: string[]) =>
      runSteps(
        swarm,
        await removeImages(deps, {
          kind: 'image.remove',
          images: names.map((name) => ({ id: `sha256:${name}`, name })),
        }),
      ),
    /** Includes the query, which would show a forced removal. */
    removed: () =>
      fake.requests
        .filter(({ method }) => method === 'DELETE')
        .map(({ url }) => url.replace(/^\/v[\d.]+|\?$/g, '')),
  }
}

it('keeps the images that a service runs or can roll back to', async () => {
  const versions = [{ image: 'earlier:1', commit: '', at: LONG_AGO }]
  const Labels = toAppRecordLabel({
    source: { url: 'https://git.invalid/web' },
    type: 'go',
    port: 80,
    versions,
  })
  const node = await startNode({
    services: [{ ID: 'web', Spec: { ...spec('current:1'), Labels }, PreviousSpec: spec('previous:1') }],
    images: ['current', 'previous', 'earlier', 'unused'].map(image),
  })
  await node.pruneEverything()
  expect(node.removed()).toEqual(['/images/unused:1', '/images/sha256:unused'])
})

it('removes only containers that have exited', async () => {
  const node = await startNode({
    containers: ['running', 'paused', 'created', 'restarting', 'exited'].map((state) =>
      container(state, state),
    ),
  })
  await node.pruneEverything()
  expect(node.removed()).toEqual(['/containers/exited'])
})

it('keeps cluster volumes, and volumes that a service or a container mounts', async () => {
  const node = await startNode({
    services: [{ ID: 'web', Spec: spec('web:1', [{ Type: 'volume', Source: 'service', Target: '/data' }]) }],
    containers: [container('db', 'created', mounting('container'))],
    volumes: [
      { Name: 'service' },
      { Name: 'container' },
      { Name: 'csi', ClusterVolume: {} },
      { Name: 'unused' },
    ],
  })
  await node.pruneEverything()
  expect(node.removed()).toEqual(['/volumes/unused'])
})

it('keeps the stored versions of a mounted folder as long as their stack has services', async () => {
  const volume = (Name: string, stack: string, labels: object) => ({
    Name,
    Labels: { 'com.docker.stack.namespace': stack, ...labels },
  })
  const copy = { 'swarmdeck.folder-copy': 'true' }
  const volumes = [
    volume('blog_www_files_1a2b3c4d', 'blog', { ...copy, 'swarmdeck.folder-snapshot': 'true' }),
    volume('blog_site_1a2b3c4d', 'blog', copy),
    volume('blog_old', 'blog', {}),
    volume('gone_www_files_1a2b3c4d', 'gone', copy),
  ]
  const node = await startNode({ volumes }, 'blog')
  await node.pruneEverything()
  expect(node.removed()).toEqual(['/volumes/blog_old', '/volumes/gone_www_files_1a2b3c4d'])
})

it('keeps a volume that a task started to use after the node was read', async () => {
  const node = await startNode({ volumes: [{ Name: 'data' }] })
  const task = container('db', 'exited', {
    ...mounting('data'),
    Labels: { 'com.docker.swarm.task.id': 't1' },
  })
  node.fake.intercept = ({ query }) =>
    query.get('filters')?.includes('"volume"') ? { body: [task] } : undefined
  expect((await node.pruneEverything()).steps).toMatchObject([
    { detail: expect.stringContaining('kept data') },
  ])
  expect(node.removed()).toEqual([])
})

it('keeps the networks that Docker or a container needs', async () => {
  const network = (Name: string, fields = {}) => ({ Id: `id-${Name}`, Name, Scope: 'local', ...fields })
  const node = await startNode({
    containers: [container('db', 'created', { NetworkSettings: { Networks: { joined: {} } } })],
    networks: [
      network('docker_gwbridge'),
      network('overlay', { Scope: 'swarm' }),
      network('config', { ConfigOnly: true }),
      network('joined'),
      network('unused'),
    ],
  })
  await node.pruneEverything()
  expect(node.removed()).toEqual(['/networks/id-unused'])
})

it.each([
  ['the node cannot be read', 'GET', '/volumes'],
  ['a removal fails', 'DELETE', '/volumes/data'],
])('fails if %s', async (_, method, path) => {
  const node = await startNode({ volumes: [{ Name: 'data' }] })
  node.fake.intercept = (request) =>
    request.method === method && request.path === path ? errorResponse(500, 'disk error') : undefined
  await expect(node.pruneEverything()).rejects.toThrow('disk error')
})

it('removes only the selected images, and the exited containers of the images that it removes', async () => {
  const node = await startNode({
    services: [{ ID: 'web', Spec: spec('needed:1') }],
    images: ['selected', 'needed', 'other'].map(image),
    containers: ['selected', 'needed', 'other'].map((name) => container(name, 'exited')),
  })
  await node.remove('selected', 'needed')
  expect(node.removed()).toEqual(['/containers/selected', '/images/selected:1', '/images/sha256:selected'])
})
