import { expect, it } from 'vitest'
import { fakeFirewallNode, taggedRule } from '#testing/nodes/fakeFirewallNode.ts'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { listExtraAddresses, readAllowedPeers } from './extraAddresses.ts'

it('lists the allowed addresses that belong to no node', async () => {
  const host = fakeFirewallNode({
    allowed: ['10.0.0.1', 'extra,10.0.0.7'],
    rules: ['10.0.0.1', '192.0.2.1', '10.0.0.8'].map(taggedRule),
    addresses: ['192.0.2.1'],
  })
  const peers = await readAllowedPeers(host, new AbortController().signal)
  const nodes = [{ ...nodeOf('node1'), address: '10.0.0.1' }]
  expect(listExtraAddresses(nodes, [peers])).toEqual(['10.0.0.7', '10.0.0.8'])
})
