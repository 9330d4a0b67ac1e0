import { expect, it, onTestFinished } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { removeUnused } from './removeUnused.ts'

const NAME = 'shop_site_0123abcd'
const OLD_COPY = { 'com.docker.stack.namespace': 'shop', 'swarmdeck.folder-digest': 'ffffffff' }
const COPY = { ...OLD_COPY, 'swarmdeck.folder-copy': 'true' }

function revision(number: number, mode?: 'ro' | 'rw', verb = 'leave'): StoredRevision {
  const text =
    mode === undefined
      ? 'services: { web: { image: web } }'
      : `{ services: { web: { image: web, volumes: ["site_0123abcd:/site:${mode}"] } }, volumes: { site_0123abcd: {} } }`
  return revisionFixture(number, {
    source: stackSource.parse({ files: [{ path: 'a.yml', text }], compose: ['a.yml'] }),
    plan: stub({ items: [{ kind: 'volume', name: NAME, verb }] }),
    digests: { web: { image: String(number) } },
  })
}

interface Options {
  /** The revisions before the newest four, which do not mount the volume. The first one is kept. */
  readonly older?: readonly StoredRevision[]
  readonly labels?: object
  readonly services?: readonly object[]
  readonly verb?: string
  readonly deleteStatus?: number
}

async function cleanUp({
  older = [revision(3), revision(2)],
  labels = COPY,
  services = [],
  ...options
}: Options) {
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'DELETE') return { status: options.deleteStatus ?? 204, body: { message: 'busy' } }
    if (path.endsWith(NAME)) return { body: { Name: NAME, Driver: 'local', Labels: labels } }
    return { body: path.endsWith('/services') ? services : [] }
  })
  onTestFinished(() => fake.close())
  const { stacks } = toolsWith({})
  const history = [...[7, 6, 5, 4].map((number) => revision(number)), ...older]
  const tools = toolsWith({
    stacks: {
      ...stacks,
      revisions: stub({ listAll: () => history }),
      variables: stub({ getKnown: () => ({}) }),
    },
    nodeHost: async () => stub({ engine: async () => fake.engine }),
  })
  const volume = { asked: null, nodes: [{ hostname: 'node1', state: 'there' }] }
  const items = [
    { kind: 'service', name: 'shop_web', verb: options.verb ?? 'update' },
    { kind: 'volume', name: NAME, verb: 'leave', volume },
  ]
  const steps = {
    engine: async () => fake.engine,
    state: () => ({ nodes: new Map([['n', { id: 'n', hostname: 'node1' }]]) }),
  }
  const { signal } = new AbortController()
  const log = await removeUnused(stub({ plan: { stack: 'shop', items } }), tools, stub(steps), signal).catch(
    () => [],
  )
  return {
    log,
    requests: fake.requests,
    isRemoved: fake.requests.some(({ method }) => method === 'DELETE'),
  }
}

const mountedSpec = { TaskTemplate: { ContainerSpec: { Mounts: [{ Source: NAME }] } } }
const unavailable = { ...revision(3), revision: { ...revision(3).revision, filesUnavailable: true } }

it.each<[string, Options, boolean]>([
  ['a labeled copy', {}, true],
  ['a copy that a kept revision mounts', { older: [revision(3, 'ro'), revision(2)] }, false],
  [
    'a copy that a service mounted before its last update',
    { services: [{ PreviousSpec: mountedSpec }] },
    false,
  ],
  ['a copy that was once writable', { older: [revision(3), revision(2, 'rw')] }, false],
  ['a copy, if a kept revision is unreadable', { older: [unavailable, revision(2)] }, false],
  ['a copy of another stack', { labels: { ...COPY, 'com.docker.stack.namespace': 'blog' } }, false],
  [
    'a copy of 0.3 that was always read-only',
    { labels: OLD_COPY, older: [revision(3), revision(2, 'ro', 'create')] },
    true,
  ],
  [
    'a copy of 0.3 whose creation is unknown',
    { labels: OLD_COPY, older: [revision(3), revision(2, 'ro')] },
    false,
  ],
  [
    'a copy of 0.3 with a gap in its history',
    { labels: OLD_COPY, older: [revision(3), revision(1, 'ro', 'create')] },
    false,
  ],
  [
    'a volume that Swarmdeck did not fill',
    { labels: { 'com.docker.stack.namespace': 'shop' }, older: [revision(3), revision(2, 'ro', 'create')] },
    false,
  ],
])('%s', async (_, options, isRemoved) => {
  expect(await cleanUp(options)).toMatchObject({ isRemoved })
})

it('sends no request after an unchanged deploy', async () => {
  expect((await cleanUp({ verb: 'leave' })).requests).toEqual([])
})

it('only logs a removal that fails', async () => {
  expect((await cleanUp({ deleteStatus: 409 })).log).toEqual([
    expect.stringContaining(`volume ${NAME} on node1 was not removed`),
  ])
})
