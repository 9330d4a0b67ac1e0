import { expect, test } from 'vitest'
import { sampleNode } from '#testing/shared/samples.ts'
import { isPinned } from './dataPin.ts'
import { previousTaskConstraint } from './temporaryPin.ts'

const nodes = new Map([
  ['a', sampleNode({ id: 'a', hostname: 'a', role: 'manager', labels: { db: 'true', disk: 'ssd' } })],
  [
    'b',
    sampleNode({
      id: 'b',
      hostname: 'b',
      role: 'worker',
      labels: { disk: 'ssd', 'swarmdeck.app.web.1': '1' },
    }),
  ],
])

test.each([
  [['node.hostname == a'], true],
  [['node.id==a'], true],
  [['node.labels.db==true'], true],
  [['node.labels.disk==ssd'], false],
  [['node.labels.swarmdeck.app.web.1==1'], false],
  [['node.role==manager'], false],
  [['node.hostname!=b'], false],
  [[previousTaskConstraint(), 'node.id==a'], false],
])('%j is a pin: %s', (constraints, expected) => {
  expect(isPinned(constraints, nodes)).toBe(expected)
})
