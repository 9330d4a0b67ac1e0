import { beforeEach, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import * as compose from '../findCompose.ts'
import { findRestartLogin, restoreProject, toRestoreAction } from './restoreProject.ts'

const toAction = (...containers: object[]) =>
  toRestoreAction(
    stub({
      name: 'shop',
      folder: '/opt/shop',
      files: ['compose.yaml'],
      envFiles: [],
      containers: containers.map((each) => ({
        service: 'db',
        mounts: [],
        labels: {},
        isStopped: false,
        ...each,
      })),
    }),
    'shop',
    'id-node1',
    [],
  )
const action = toAction({})
const inStack = { [STACK_LABEL]: 'shop' }
const SUCCESS = 'converged: shop runs with Compose again'
let swarm: MemorySwarm
beforeEach(() => void (swarm = new MemorySwarm()))

function setContainer(service: string, Status: string) {
  const labels = {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': service,
    'com.docker.compose.oneoff': 'False',
  }
  const state = Status === 'Up' ? 'running' : Status.replace(/ .*/, '')
  Object.assign(swarm.node1.addContainer(`shop-${service}-1`, [], state, labels), { Status })
}

function setUp(onUp = () => setContainer('db', 'Up')) {
  const host = fakeHost({
    engine: swarm.engine,
    run: (script) => {
      if (script.endsWith(' config')) return { stdout: 'source: /srv/a$$b' }
      swarm.record('compose up')
      onUp()
      return {}
    },
  })
  const context = swarm.context({ nodeHost: async () => host })
  vi.spyOn(compose, 'findCompose').mockImplementation(async () =>
    stub({ shell: await host.shell(context.signal), command: 'docker compose', preamble: '' }),
  )
  return { host, context, restore: (own = action) => swarm.run(restoreProject.run(own, context)) }
}

it('runs nothing on the node for a preview, which a viewer can request', async () => {
  const { host, context } = setUp()
  expect((await restoreProject.preview(action, context)).intro).toContain('with the data on node1')
  expect(host.ran).toEqual([])
})

it('starts Compose only after the stack’s last container has exited', async () => {
  swarm.add('shop_db', { spec: { Labels: inStack } })
  swarm.node1.addContainer('slow', [], 'running', inStack)
  swarm.node1.addContainer('unrelated', [])
  setTimeout(() => swarm.node1.containers.delete('slow') && swarm.record('exit slow'), 60_000)
  const { context, restore } = setUp()
  const { history } = context.tools.stacks
  const release = vi.fn<() => Promise<void>>()
  const lock = { ...history.createLock('', '', ''), release }
  vi.spyOn(history, 'createLock').mockReturnValue(lock)
  expect(await restore()).toBe(SUCCESS)
  expect(release).toHaveBeenCalledOnce()
  expect(swarm.services.size).toBe(0)
  expect(swarm.events.slice(-2)).toEqual(['exit slow', 'compose up'])
})

it('never starts Compose while a task remains', async () => {
  swarm.node1.addContainer('shop_db.1', [], 'running', inStack)
  expect(await setUp().restore()).toMatch(/^failed: The node still has containers/)
  setTimeout(() => swarm.cancel(), 1000)
  expect(await setUp().restore()).toMatch(/^stopped/)
  expect(swarm.events).toEqual([])
})

it.each([
  ['Exited (1)', 'failed: shop-db-1 did not stay running'],
  ['Restarting (1)', 'failed: shop-db-1 did not stay running'],
  ['Exited (0)', SUCCESS],
])('checks a container that has the status %s soon after its start', async (status, expected) => {
  const { restore } = setUp(() => {
    setContainer('db', 'Up')
    setTimeout(() => setContainer('db', status), 3000)
  })
  expect(await restore(toAction({}, { service: 'admin', isStopped: true }))).toContain(expected)
})

it('reports no success without containers, or before it has checked them', async () => {
  expect(await setUp(() => {}).restore()).toContain('failed: shop did not stay running')
  setTimeout(() => swarm.cancel(), 1000)
  expect(await setUp().restore()).toMatch(/^stopped/)
})

it('leaves a service stopped if all its containers were', async () => {
  const { host, restore } = setUp(() => setContainer('admin', 'Created'))
  expect(await restore(toAction({ isStopped: true }, {}, { service: 'admin', isStopped: true }))).toBe(
    SUCCESS,
  )
  expect(host.ran.at(-1)?.script).toMatch(/up --no-start db admin && .* up -d --no-deps db;/)
})

it('runs a finished task again only if a running service waits for it', () => {
  const dependencies = {
    db: 'admin:service_started:false,seed',
    seed: 'migrate',
    migrate: 'gone',
    admin: 'init',
    init: 'gone',
  }
  const { services } = toAction(
    ...Object.entries(dependencies).map(([service, awaited]) => ({
      service,
      isStopped: service !== 'db',
      labels: { 'com.docker.compose.depends_on': `${awaited}:service_completed_successfully:false` },
    })),
  )
  expect(services.flatMap(({ name, isStopped }) => (isStopped ? name : []))).toEqual(['admin', 'init'])
})

it('keeps the stack if the node has left the swarm', async () => {
  expect(await setUp().restore({ ...action, node: 'gone' })).toMatch(/^refused.*no longer in the swarm/)
})

it('keeps the stack unless the files mount all the same folders', async () => {
  expect(await setUp().restore({ ...action, paths: ['/srv/a$b', '/other'] })).toMatch(
    /^refused.*other folders/,
  )
  expect(await setUp().restore({ ...action, paths: ['/srv/a$b'] })).toBe(SUCCESS)
})

it.each([
  [false, [false, true], false],
  [false, [true], true],
  [true, [false, true], true],
  [false, [], null],
])(
  'uses root only if Docker (%s) or the files (%j) need it',
  async (asRoot, readers: boolean[], expected) => {
    const { signal } = swarm.context()
    const host = fakeHost({ run: (_, isRoot) => ({ code: readers.includes(isRoot) ? 0 : 1 }) })
    const login = await findRestartLogin(
      host,
      stub({ asRoot, shell: await host.shell(signal) }),
      action,
      {},
      signal,
    )
    expect(login instanceof AppError ? null : login.asRoot).toBe(expected)
  },
)

it('gives Compose the variables of the conversion, and never those of another deploy', async () => {
  const { host, context, restore } = setUp()
  const { revisions, variables } = context.tools.stacks
  revisions.listAll = () =>
    stub(
      ['later', 'conversion', 'earlier', null].map((id) => ({
        revision: { id },
        document: { plan: id && { id } },
      })),
    )
  variables.getKnown = (id) => ({ KEY: `from ${id}`, OTHER: '' })
  expect(await restore({ ...action, variables: ['KEY'] })).toMatch(/^refused.*do not set KEY/)
  expect(await restore({ ...action, variables: ['KEY'], planId: 'conversion' })).toBe(SUCCESS)
  expect(host.ran.map(({ script }) => script.split('\n\n')[0])).toEqual(
    Array(2).fill("export 'KEY=from conversion'"),
  )
})

it.each([
  ['postgres:16@sha256:a', 'postgres:16@sha256:b', 1],
  ['postgres:16', 'postgres:17', 1],
  ['mysql:latest', 'mariadb:latest', 1],
  ['postgres:16@sha256:a', 'postgres:16.1@sha256:a', 0],
  ['postgres:16', 'postgres:16@sha256:a', 0],
  [undefined, 'web:2', 0],
])('warns only if a service has another image: %s, now %s', async (databaseImage, image, count) => {
  swarm.add('other_db')
  swarm.add('shop_db', { image })
  const own = { ...action, services: ['db', 'removed'].map((name) => ({ name, volumes: [], databaseImage })) }
  const { context } = setUp()
  expect((await restoreProject.preview(own, context)).consequences).toHaveLength(count)
  expect((await restoreProject.run(own, context)).warnings).toHaveLength(count)
})

it('records the anonymous volumes, writable folders and replaced images', () => {
  const anonymous = { source: 'abc', target: '/data' }
  const mounts = [
    { ...anonymous, isAnonymous: true, isWritable: true },
    { source: '/srv/data', isWritable: true },
    { source: '/srv/config' },
  ]
  const replica = { service: 'web', exactImage: 'web@sha256:b', mounts: mounts.slice(0, 1) }
  const { services, paths } = toAction(
    { mounts, hasTagMoved: true, exactImage: 'db@sha256:a' },
    replica,
    replica,
  )
  expect(paths).toEqual(['/srv/data'])
  expect(services).toEqual([
    { name: 'db', isStopped: false, image: 'db@sha256:a', volumes: [anonymous] },
    { name: 'web', isStopped: false, volumes: [] },
  ])
})
