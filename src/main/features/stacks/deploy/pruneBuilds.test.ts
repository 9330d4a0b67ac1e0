import { expect, onTestFinished, test } from 'vitest'
import { localImageName } from '#shared/apps/localImages.ts'
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, nodeOf } from '#testing/services/swarmFixtures.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { pruneBuilds } from './pruneBuilds.ts'

const image = (number: number) => localImageName(`my-app_build@sha256:${String(number).repeat(64)}`)
const specOf = (number: number) => ({ TaskTemplate: { ContainerSpec: { Image: image(number) } } })
const revision = (number: number, outcome?: StoredRevision['revision']['outcome']) =>
  revisionFixture(
    number,
    { images: { web: image(number) }, digests: { web: { image: `${number}` } } },
    outcome,
  )

/**
 * Deploys image 9 as `my-app` on a node with the images 1 to 9, and returns the removed ones.
 * @param running the image that each other stack runs. Its history is known only after a sync.
 */
async function prune(histories: Record<string, StoredRevision[]>, running: Record<string, number> = {}) {
  const all = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  const fake = await fakeEngine(
    bodiesByPath({
      '/images/json': all.map((number) => ({ RepoDigests: [image(number)] })),
      '/services': Object.entries(running).map(([stack, number]) => ({
        ID: stack,
        Version: { Index: 1 },
        Spec: {
          Name: stack,
          Labels: { [stack === 'run' ? ONE_OFF_LABEL : STACK_LABEL]: stack },
          ...specOf(number),
        },
      })),
      '/networks': [],
      '/secrets': [],
    }),
  )
  onTestFinished(fake.close)
  const known = new Set(Object.keys(histories).filter((stack) => !(stack in running)))
  const tools = {
    connection: { id: 'lab' },
    clusterState: async () => ({ nodes: byId([nodeOf('node1')]) }),
    nodeHost: async () => fakeHost({ engine: fake.engine }),
    stacks: {
      history: { sync: async (_: string, stack: string) => known.add(stack) },
      revisions: {
        newest: () => [...known].map((stack) => ({ stack })),
        listAll: (_: string, stack: string) => (known.has(stack) && histories[stack]) || [],
      },
    },
  }
  await pruneBuilds(
    stub({ plan: { stack: 'my-app' }, services: [{ spec: specOf(9), live: null }] }),
    stub(tools),
    stub({ engine: async () => fake.engine }),
    new AbortController().signal,
  )
  return all.filter((number) => fake.changes().includes(`DELETE /images/${image(number)}`))
}

test('keeps the good releases, however many deploys failed after them', async () => {
  const failures = [8, 7, 6, 5, 4, 3].map((number) => revision(number, 'failed'))
  const history = [revision(9, 'running'), ...failures, revision(2), revision(1)]
  expect(await prune({ 'my-app': history })).toEqual([3, 4])
})

test('keeps the images of running services, and of stacks that share the repository', async () => {
  const histories = {
    'my-app': [revision(9, 'running')],
    my_app: [revision(8), revision(7)],
    'my.app': [revision(6)],
    other: [revision(5)],
  }
  expect(await prune(histories, { my_app: 8, duplicate: 4, run: 2 })).toEqual([1, 3, 5])
})

test('logs that a node did not respond', async () => {
  const fake = await fakeEngine(
    bodiesByPath({ '/services': [], '/networks': [], '/secrets': [], '/configs': [] }),
  )
  onTestFinished(fake.close)
  const fail = () => Promise.reject(new Error('No answer.'))
  const log = await pruneBuilds(
    stub({ plan: { stack: 'my-app' }, services: [{ spec: specOf(9), live: null }] }),
    stub({
      clusterState: async () => ({ nodes: byId([nodeOf('node1')]) }),
      nodeHost: fail,
      connection: { id: 'lab' },
      stacks: { history: { sync: async () => {} }, revisions: { newest: () => [], listAll: () => [] } },
    }),
    stub({ engine: async () => fake.engine }),
    new AbortController().signal,
  )
  expect(log).toEqual(['Unused images were not removed from node1'])
})
