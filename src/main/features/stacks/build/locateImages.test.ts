import { expect, test } from 'vitest'
import { localImageName, parseBuiltImage } from '../../../../shared/apps/localImages.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import { nodeOf } from '../../../../testing/services/swarmFixtures.ts'
import { locateImages, type NodeImages } from './locateImages.ts'

const TAG = localImageName('shop_build:0123456789ab')
const pinned = (digit: string) => localImageName(`shop_build@sha256:${digit.repeat(64)}`)
const services = [
  {
    name: 'shop_web',
    spec: { Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: { ContainerSpec: { Image: TAG } } },
  },
]
const withImage = (created: number, ...names: string[]) => ({ canTunnel: true, images: [{ created, names }] })
const empty = { canTunnel: true, images: [] }

function locate(
  found: Record<string, ReturnType<NodeImages['get']> & {}>,
  other: Partial<SwarmNode> = {},
  deployed?: string,
) {
  const nodes = [nodeOf('a'), nodeOf('b', other)]
  const byId = new Map(nodes.map((node) => [node.id, found[node.hostname] ?? empty]))
  const [located] = locateImages(
    services,
    nodes,
    byId,
    new Map(deployed === undefined ? [] : [[TAG, deployed]]),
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
