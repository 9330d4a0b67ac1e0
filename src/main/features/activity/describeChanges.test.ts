import { expect, test } from 'vitest'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { normalizeNode } from '#core/state/records/nodeRecord.ts'
import { describeNodeChanges, describeServiceChanges } from './describeChanges.ts'

test('omits the names, constraints and labels of a project’s builds', () => {
  const node = normalizeNode(rawNode('node1'))
  const labels = { ...node.labels, 'swarmdeck.app.shop_build.1': '1', zone: 'a' }
  expect(describeNodeChanges(node, { ...node, labels })).toEqual(['label zone set to a'])
  const toSpec = (build: string) => ({
    Labels: { 'com.docker.stack.image': `127.0.0.1:47271/shop_build:${build.repeat(12)}` },
    TaskTemplate: {
      ContainerSpec: { Image: `127.0.0.1:47271/shop_build@sha256:${build}` },
      Placement: { Constraints: [`node.labels.swarmdeck.app.shop_build.${build}==1`] },
    },
  })
  expect(describeServiceChanges(toSpec('1'), toSpec('2'), new Map())).toEqual([
    'image previous build → another build',
  ])
})
