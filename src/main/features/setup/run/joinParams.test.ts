import { expect, test } from 'vitest'
import { sampleNode } from '#testing/state/samples.ts'
import { managerAddresses } from './joinParams.ts'

test.each([
  ['0.0.0.0:2377', '10.0.0.1', '10.0.0.1:2377'],
  ['0.0.0.0:2377', 'fd00::1', '[fd00::1]:2377'],
  ['[::]:4567', 'fd00::1', '[fd00::1]:4567'],
])('a manager that reports %s and has the address %s is joined at %s', (reported, address, expected) => {
  const node = sampleNode({
    address,
    manager: { leader: true, reachability: 'reachable', address: reported },
  })
  expect(managerAddresses([node], { nodeId: null, nodeAddress: '' })).toEqual([expected])
})
