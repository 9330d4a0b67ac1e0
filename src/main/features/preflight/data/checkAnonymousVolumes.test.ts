import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import type { Host } from '#core/hosts/host.ts'

const CREATED_SECONDS = 1000
const node = sampleNode({ id: 'n1' })
const specOf = ({ Replicas = 2, Mounts = [] as object[], Labels = {}, Image = 'web' } = {}) => ({
  Name: 'web',
  Labels,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image, Mounts } },
})
const update = (restarts: boolean, after = specOf()): Proposal => ({
  services: [{ id: 's1', name: 'web', before: specOf(), after, restarts }],
})
const create = (after = specOf()): Proposal => ({
  services: [{ id: null, name: 'web', before: null, after, restarts: false }],
})

interface Volume {
  readonly target?: string
  /** Paths below the volume's parent. Each has one byte, and was written a minute after the task's start. */
  readonly files?: ReadonlyArray<string | { name: string; size?: number; seconds?: number }>
  readonly isPreview?: boolean
  readonly isUnreachable?: boolean
  /** The number of nodes whose tasks have no files. They are listed first. */
  readonly otherNodes?: number
}

/** The image declares /data. Returns the problems, with `Refused:` before a refusal. */
async function check(proposal: Proposal, volume: Volume = {}) {
  const { target = '/data', files = ['data/notes'], isPreview = true, isUnreachable } = volume
  const tar = pack()
  for (const file of files) {
    const { name, size = 1, seconds = 60 } = typeof file === 'string' ? { name: file } : file
    tar.entry({ name, mtime: new Date((CREATED_SECONDS + seconds) * 1000) }, Buffer.alloc(size))
  }
  tar.finalize()
  const archive = await buffer(tar)
  const Mounts = [
    { Name: 'a'.repeat(64), Destination: target },
    { Name: 'named', Destination: '/data/named' },
  ]
  const fake = await fakeEngine(({ path }) => {
    if (path.endsWith('/archive')) return { body: archive }
    if (path === '/services/s1') return { body: { ID: 's1', Version: { Index: 1 }, Spec: specOf() } }
    if (path.startsWith('/images/'))
      return { body: { Config: { Volumes: { '/data/': {}, '/var/cache': {} } } } }
    return { body: path === '/containers/json' ? [{ Id: 'c1', Created: CREATED_SECONDS, Mounts }] : [] }
  })
  onTestFinished(() => fake.close())
  const others = Array.from({ length: volume.otherNodes ?? 0 }, (_, n) => sampleNode({ id: `other${n}` }))
  const since = new Date(CREATED_SECONDS * 1000).toISOString()
  const { problems } = await checkProposal(proposal, {
    isPreview,
    engine: fake.engine,
    nodeHost: async () =>
      isUnreachable ? Promise.reject(new Error('no route')) : stub<Host>({ engine: async () => fake.engine }),
    state: sampleState({
      nodes: [node, ...others],
      services: [sampleService({ id: 's1', name: 'web' })],
      tasks: [
        ...others.map(({ id }) => sampleTask({ id, serviceId: 's1', nodeId: id, containerId: id })),
        sampleTask({ serviceId: 's1', nodeId: node.id, containerId: 'c1', since }),
      ],
    }),
  })
  return problems.map(({ harm, message }) => `${harm ? 'Refused: ' : ''}${message}`)
}

const fromImage = { name: 'data/seed', size: 5e6, seconds: -1 }
const restartOf = (before: ReturnType<typeof specOf>): Proposal => ({
  services: [{ id: 's1', name: 'web', before, after: before, restarts: true }],
})

it.each<[string, Proposal, Volume?]>([
  ['a restart', update(true)],
  ['a restart with files on the last of many nodes', update(true), { otherNodes: 20 }],
  ['a restart without a preview', update(true), { isPreview: false }],
  ['a stop', update(false, specOf({ Replicas: 0 }))],
  ['a drain', { node: { after: { ...node, availability: 'drain' } } }],
  ['a database from the start', update(true), { target: '/s', files: [{ name: 's/a.db', seconds: 0 }] }],
  ['an early upload', update(true), { files: [{ name: 'data/uploads/a', seconds: 0 }] }],
  ['a database after other files', update(true), { target: '/s', files: ['s/a.json', 's/b.sqlite'] }],
  [
    'an upload after the image’s large files',
    update(true),
    {
      target: '/uploads',
      files: [{ name: 'uploads/', size: 0 }, { ...fromImage, name: 'uploads/a' }, 'uploads/b'],
    },
  ],
  [
    'a node that the plan found files on, and that is unreachable now',
    {
      ...update(true),
      projectServices: [
        {
          id: 's1',
          name: 'web',
          before: specOf(),
          after: specOf(),
          restarts: true,
          leftOut: [],
          leftOutBefore: [],
          hadFilesAtRisk: true,
        },
      ],
    },
    { isUnreachable: true },
  ],
])('refuses %s', async (_, proposal, volume) => {
  expect((await check(proposal, volume))[0]).toMatch(/^Refused: .*web/)
})

it.each<[string, Proposal, string, Volume?]>([
  ['a scale-down', update(false, specOf({ Replicas: 1 })), 'web may lose'],
  ['a volume that is too large to read', update(true), 'web may lose', { files: [fromImage] }],
  ['settings from the start', update(true), 'web will lose', { files: [{ name: 'data/id', seconds: 1 }] }],
  ['other files', update(true), 'web will lose the files in /s,', { target: '/s', files: ['s/a.json'] }],
  ['the snapshot of a cache', update(true), 'web will lose', { files: ['data/dump.rdb'] }],
  ['an unreachable node', update(true), 'web will lose the files in /data whenever', { isUnreachable: true }],
  ['the volume of a new service’s image', create(), 'web will lose the files in /data whenever'],
  [
    'a mount without a source',
    create(specOf({ Mounts: [{ Type: 'volume', Target: '/a' }] })),
    'web will lose the files in /data and /a whenever',
  ],
])('only warns about %s', async (_, proposal, message, volume) => {
  expect((await check(proposal, volume)).map((each) => each.slice(0, message.length))).toEqual([message])
})

it.each<[string, Proposal, Volume?]>([
  ['a scale-up', update(false, specOf({ Replicas: 3 }))],
  ['a rule’s scale-down', update(false, specOf({ Replicas: 1 })), { isPreview: false }],
  ['a paused node', { node: { after: { ...node, availability: 'pause' } } }],
  ['an empty volume', update(true), { files: [{ name: 'data/a', size: 0 }] }],
  ['the image’s own files', update(true), { files: [{ name: 'data/a.db', seconds: -1 }] }],
  ['a cache', update(true), { files: ['data/.cache/a.db'] }],
  ['node_modules', update(true), { target: '/app/node_modules', files: ['node_modules/data/a.db'] }],
  ['a named volume inside', update(true), { files: ['data/named/a'] }],
  ['a disposable path', update(true, specOf({ Labels: { 'swarmdeck.data.disposable': '/data' } }))],
  ['an automatic rollback', { ...update(true), skipsFiles: true }],
  ['a job', restartOf(specOf({ Labels: { 'swarmdeck.run-once': 'true' } }))],
  ['a new job', create(specOf({ Labels: { 'swarmdeck.run-once': 'true' } }))],
  ['a mounted volume of the image', create(specOf({ Mounts: [{ Type: 'tmpfs', Target: '/data' }] }))],
  ['Redis', create(specOf({ Image: 'redis:7' }))],
])('does not warn about %s', async (_, proposal, volume) => {
  expect(await check(proposal, volume)).toEqual([])
})
