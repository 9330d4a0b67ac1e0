import { describe, expect, it } from 'vitest'
import { byId, manager, nodeOf } from '../../../../testing/services/swarmFixtures.ts'
import { pinConstraints } from './restorePlan.ts'

describe('the constraints of a service whose data is restored on node2', () => {
  const [node1, node2] = [manager('node1', { state: 'down' }), nodeOf('node2', { labels: { disk: 'ssd' } })]
  const nodes = byId([node1, node2, nodeOf('node3')])
  it.each([
    ['pin it to node2 if it had none', [], ['node.hostname==node2']],
    ['drop the lost node', ['node.hostname==node1'], ['node.hostname==node2']],
    ['are unchanged if only node2 meets them', ['node.labels.disk==ssd'], ['node.labels.disk==ssd']],
    [
      'are kept if node2 meets them',
      ['node.role==worker', 'node.labels.zone==a'],
      ['node.role==worker', 'node.hostname==node2'],
    ],
  ])('%s', (_, before, after) => expect(pinConstraints(node2, before, { nodes })).toEqual(after))
})
