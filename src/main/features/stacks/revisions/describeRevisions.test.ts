import { expect, test } from 'vitest'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { normalizeNode } from '#core/state/records/nodeRecord.ts'
import { createDeployLog } from './deployLog.ts'
import { describeRevisions } from './describeRevisions.ts'

test('a build counts as removed only if it is not kept, and no node has its label', () => {
  const history = [8, 7, 6, 5, 4, 3, 2, 1].map((number) => {
    const image =
      number === 1
        ? 'registry.example/shop_build:0123456789ab'
        : `127.0.0.1:47271/shop_build@sha256:${number}`
    return revisionFixture(number, { images: { shop_web: image } })
  })
  const node = { ...normalizeNode(rawNode('node1')), labels: { 'swarmdeck.app.shop_build.3': '1' } }
  const state = { services: new Map(), tasks: new Map(), nodes: new Map([['node1', node]]) }
  const removed = describeRevisions(history, state).filter(({ isBuildRemoved }) => isBuildRemoved)
  expect(removed.map(({ number }) => number)).toEqual([2])
})

test('a deploy’s log keeps its last 500 lines, and the start of a long line', () => {
  const log = createDeployLog()
  log.add(Array.from({ length: 600 }, (_, index) => String(index)))
  log.add(['x'.repeat(9000)])
  const texts = log.read().map(({ text }) => text)
  expect([texts.length, texts[0], texts.at(-1)?.length]).toEqual([500, '101', 500])
})
