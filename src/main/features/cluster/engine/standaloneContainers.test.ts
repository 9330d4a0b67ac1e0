import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Consequence } from '#shared/state/operation.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { sampleState } from '#testing/state/samples.ts'
import type { FakeRequest } from '#testing/engine/fakeEngine.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { managerNode } from '#testing/engine/swarmObjects.ts'
import { previewStandaloneContainers } from './standaloneContainers.ts'
import { backupPreview } from '../raftBackups/backupPreview.ts'

const signal = new AbortController().signal
const containers = [
  { Id: 'c1', Names: ['/proxy'], Labels: {} },
  { Id: 'c2', Names: ['/web.1.x'], Labels: { 'com.docker.swarm.task.id': 't1' } },
  { Id: 'c3', Names: ['/try'], Labels: null },
]
const respond = ({ path }: FakeRequest) => {
  if (path === '/containers/json') return { body: containers }
  if (path === '/nodes/node2') return { body: managerNode('node2') }
  if (path === '/tasks' || path === '/services') return { body: [] }
  const id = /^\/containers\/(\w+)\/json$/.exec(path)?.[1]
  return id === undefined ? undefined : { body: { HostConfig: { AutoRemove: id === 'c3' } } }
}
let fake: FakeSwarm
beforeEach(async () => {
  fake = await fakeSwarm({
    nodes: ['node1', 'node2', 'node3'].map((id) => managerNode(id)),
    intercept: respond,
  })
})
afterEach(() => fake.close())

const texts = (all: readonly Consequence[]): string[] => all.map(({ text }) => text)

it('lists standalone containers, and separately those that are deleted on stop', async () => {
  const consequences = await previewStandaloneContainers(async () => fake.engine, 'node1', signal)
  expect(texts(consequences)).toEqual([
    '1 standalone container will stop on node1: proxy.',
    'try will be stopped and deleted.',
  ])
})

it('reports nothing if there are no standalone containers', async () => {
  fake.intercept = ({ path }) => (path === '/containers/json' ? { body: containers.slice(1, 2) } : undefined)
  expect(await previewStandaloneContainers(async () => fake.engine, 'node1', signal)).toEqual([])
})

it('shows a generic warning if the node is unreachable', async () => {
  const consequences = await previewStandaloneContainers(
    (limit) => fakeHost({}).engine(limit),
    'node2',
    signal,
  )
  expect(texts(consequences)).toEqual(['Any standalone containers on node2 will also stop.'])
})

it.each(['node1', 'node2'])(
  'lists them in the backup preview for %s and marks it as destructive',
  async (node) => {
    const preview = await backupPreview(
      fake.engine,
      async () => sampleState({}),
      { kind: 'swarm.backup', node, consent: false },
      signal,
      { nodeHost: async () => fakeHost({ engine: fake.engine }) },
    )
    expect(texts(preview.consequences)).toContain(`1 standalone container will stop on ${node}: proxy.`)
    expect(preview.destructive).toBe(true)
  },
)
