import { expect, test } from 'vitest'
import { localImageName, parseBuiltImage } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { byId, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { describeLostTasks, locateImages, type NodeImages } from './locateImages.ts'

const TAG = localImageName('shop_build:0123456789ab')
const pinned = (digit: string) => localImageName(`shop_build@sha256:${digit.repeat(64)}`)
const services = [
  {
    name: 'shop_web',
    spec: { Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: { ContainerSpec: { Image: TAG } } },
  },
]
const withImage = (created: number, ...names: string[]) => ({
  canTunnel: true,
  images: [{ created, names, labels: {} }],
})
const empty = { canTunnel: true, images: [] }

function locate(
  found: Record<string, ReturnType<NodeImages['get']> & {}>,
  other: Partial<SwarmNode> = {},
  deployed?: string,
  deployedTag = TAG,
) {
  const nodes = [nodeOf('a'), nodeOf('b', other)]
  const lists = new Map(nodes.map((node) => [node.id, found[node.hostname] ?? empty]))
  const [located] = locateImages(
    services,
    nodes,
    lists,
    new Map(deployed === undefined ? [] : [[deployedTag, deployed]]),
  )
  const names = (some: readonly SwarmNode[] = []) => some.map(({ hostname }) => hostname)
  return { ...located, holders: names(located?.holders), targets: names(located?.targets) }
}

test('a tag stands for its newest build', () => {
  const found = { a: withImage(1, TAG, pinned('1')), b: withImage(2, TAG, pinned('2')) }
  expect(locate(found, {}, pinned('1'))).toMatchObject({ image: pinned('2'), holders: ['b'], targets: ['a'] })
})

test('a deployed image counts as present on a labeled node that does not respond', () => {
  const labels = { [parseBuiltImage(pinned('1'))?.label ?? '']: '1' }
  expect(locate({ b: 'it cannot be reached' }, { labels }, pinned('1'))).toMatchObject({
    image: pinned('1'),
    holders: ['b'],
  })
  expect(locate({}, { labels }, pinned('1')).holders).toEqual([])
})

test('an image is not copied to another platform, or without a digest', () => {
  expect(locate({ a: withImage(1, TAG, pinned('1')) }, { architecture: 'riscv64' })).toMatchObject({
    targets: [],
    skipped: ['b (it runs linux/riscv64)'],
  })
  expect(locate({ a: withImage(1, TAG) })).toMatchObject({ image: TAG, holders: ['a'], targets: [] })
})

test('a service that was deployed with the tag gets the digest, which the nodes are labeled with', () => {
  expect(locate({ a: withImage(1, TAG, pinned('1')) }, {}, TAG).image).toBe(pinned('1'))
  expect(locate({ a: withImage(1, TAG) }, {}, TAG).image).toBe(TAG)
})

test('a build that results in the deployed image keeps its reference, and gives all holders the new tag', () => {
  const old = localImageName('shop_build:ba9876543210')
  expect(locate({ a: withImage(1, TAG, old) }, {}, old, old).image).toBe(old)
  const found = { a: withImage(1, TAG, old, pinned('1'), pinned('2')), b: withImage(1, old, pinned('2')) }
  expect(locate(found, {}, pinned('2'), old)).toMatchObject({
    image: pinned('2'),
    untagged: [{ hostname: 'b' }],
  })
  const otherStack = localImageName('blog_build:ba9876543210')
  expect(locate({ a: withImage(1, TAG, otherStack) }, {}, otherStack, otherStack).image).toBe(TAG)
})

test('a rollout must not stop a task on a node that did not get the image', () => {
  const check = (node: Partial<SwarmNode>, task = taskOf('shop_web.1', 'b', { phase: 'running' })) => {
    const state = {
      ...emptyClusterState({ state: 'idle' }),
      nodes: byId([nodeOf('a', { labels: { image: '1' } }), nodeOf('b', node)]),
      services: byId([serviceOf('shop_web'), serviceOf('shop_db')]),
      tasks: byId([task]),
    }
    return describeLostTasks({ services, label: 'image' }, state, ['b (its disk is full)'])?.message
  }
  expect(check({})).toBe('shop_web has a task on b (its disk is full), where its image could not be copied.')
  for (const node of [{ state: 'down' }, { availability: 'drain' }, { labels: { image: '1' } }] as const)
    expect(check(node)).toBeUndefined()
  expect(check({}, taskOf('shop_web.1', 'a', { phase: 'running' }))).toBeUndefined()
  expect(check({}, taskOf('shop_db.1', 'b', { phase: 'running' }))).toBeUndefined()
  expect(check({}, taskOf('shop_web.1', 'b', { phase: 'complete' }))).toBeUndefined()
})

test('an ID tag is preferred to a digest, which some node cannot get', () => {
  const idTag = '127.0.0.1:0/shop_build:111111111111'
  const found = { a: withImage(1, TAG, pinned('1')), b: withImage(1, TAG, pinned('1'), idTag) }
  expect(locate(found, {}, pinned('1'))).toMatchObject({ image: idTag, holders: ['b'], targets: ['a'] })
  expect(locate({ ...found, a: withImage(2, TAG, pinned('2')) }).image).toBe(pinned('2'))
})

test('a global service needs its image on every node that may run it', () => {
  const check = (node: Partial<SwarmNode>, Constraints: string[] = []) => {
    const spec = { Mode: { Global: {} }, TaskTemplate: { Placement: { Constraints } } }
    const state = {
      ...emptyClusterState({ state: 'idle' }),
      nodes: byId([nodeOf('a', { labels: { image: '1' } }), nodeOf('b', node)]),
    }
    const located = { services: [{ name: 'agent', spec }], label: 'image' }
    return describeLostTasks(located, state, ['b (its disk is full)'])?.message
  }
  expect(check({})).toBe(
    'agent is a global service, but its image could not be copied to b (its disk is full).',
  )
  expect(check({}, ['node.hostname!=b'])).toBeUndefined()
  for (const node of [{ state: 'down' }, { availability: 'drain' }] as const)
    expect(check(node)).toBeUndefined()
})
