import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '../../../testing/actions/preflightFixture.ts'
import { fakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '../../../testing/state/samples.ts'
import { stub } from '../../../testing/stub.ts'
import type { Proposal } from '../../core/actions/proposal.ts'
import type { Host } from '../../core/hosts/host.ts'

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

/** The image declares /data, and the task has one file there. */
async function check(proposal: Proposal, { name = 'data/notes', size = 1, age = 0, isPreview = true } = {}) {
  const tar = pack()
  tar.entry({ name, mtime: new Date((CREATED_SECONDS - age) * 1000) }, Buffer.alloc(size))
  tar.finalize()
  const archive = await buffer(tar)
  const Mounts = [
    { Name: 'a'.repeat(64), Destination: '/data' },
    { Name: 'uploads', Destination: '/data/uploads' },
  ]
  const fake = await fakeEngine(({ path }) => {
    if (path.endsWith('/archive')) return { body: archive }
    if (path.startsWith('/images/'))
      return { body: { Config: { Volumes: { '/data/': {}, '/var/cache': {} } } } }
    return { body: path === '/containers/json' ? [{ Id: 'c1', Created: CREATED_SECONDS, Mounts }] : [] }
  })
  onTestFinished(() => fake.close())
  const { problems } = await checkProposal(proposal, {
    isPreview,
    engine: fake.engine,
    nodeHost: async () => stub<Host>({ engine: async () => fake.engine }),
    state: sampleState({
      nodes: [node],
      services: [sampleService({ id: 's1', name: 'web' })],
      tasks: [sampleTask({ serviceId: 's1', nodeId: node.id, containerId: 'c1' })],
    }),
  })
  expect(problems.flatMap(({ harm }) => harm ?? [])).toEqual([])
  return problems.map(({ message }) => message)
}

type Volume = Parameters<typeof check>[1]

it.each<[string, Proposal, string, Volume?]>([
  ['a restart', update(true), 'web will lose the files in /data,'],
  ['a stop', update(false, specOf({ Replicas: 0 })), 'will lose'],
  ['a scale-down', update(false, specOf({ Replicas: 1 })), 'may lose'],
  ['a drain', { node: { after: { ...node, availability: 'drain' } } }, 'will lose'],
  ['a volume that is too large to read', update(true), 'may lose', { age: 1, size: 5e6 }],
  ['the volume of a new service’s image', create(), 'in /data whenever'],
  ['a mount without a source', create(specOf({ Mounts: [{ Type: 'volume', Target: '/a' }] })), '/a whenever'],
])('warns about %s', async (_, proposal, message, volume) => {
  expect(await check(proposal, volume)).toEqual([expect.stringContaining(message)])
})

it.each<[string, Proposal, Volume?]>([
  ['a scale-up', update(false, specOf({ Replicas: 3 }))],
  ['a paused node', { node: { after: { ...node, availability: 'pause' } } }],
  ['an empty volume', update(true), { size: 0 }],
  ['the image’s own files', update(true), { age: 1 }],
  ['a cache', update(true), { name: 'data/.cache/a' }],
  ['a named volume inside', update(true), { name: 'data/uploads/a' }],
  ['a disposable path', update(true, specOf({ Labels: { 'swarmdeck.data.disposable': '/data' } }))],
  ['a change that is already running', update(true), { isPreview: false }],
  ['a mounted volume of the image', create(specOf({ Mounts: [{ Type: 'tmpfs', Target: '/data' }] }))],
  ['Redis', create(specOf({ Image: 'redis:7' }))],
])('does not warn about %s', async (_, proposal, volume) => {
  expect(await check(proposal, volume)).toEqual([])
})
