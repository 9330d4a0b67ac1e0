import { expect, it } from 'vitest'
import type { BrokenRoute } from '#shared/model/setup/networkTest.ts'
import { stub } from '#testing/stub.ts'
import { hasUnknownBlocker } from './openPortAction.ts'

it.each<[string, Partial<BrokenRoute>, boolean]>([
  ['a firewall between the nodes', {}, true],
  ['a rule on the sender', { remedies: [stub({ machineId: 'n1' })] }, false],
  ['another node’s port', { to: 'n2' }, false],
  ['another port', { label: '7946/udp' }, false],
])('decides whether %s still blocks the opened port', (_, changes, expected) => {
  const route = stub<BrokenRoute>({ from: 'n1', to: 'n3', label: '4789/udp', remedies: [], ...changes })
  expect(hasUnknownBlocker([route], 'n3', '4789/udp')).toBe(expected)
})
