import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { formatLine, getKnownAddresses } from './allowList.ts'

it.each(['127.0.0.1', 'node1', '10.0.0.1 -j ACCEPT'])('ignores the node address %j', (address) => {
  expect(getKnownAddresses({ address, manager: stub({ address: '10.0.0.2:2377' }) })).toEqual(['10.0.0.2'])
})

it('writes only valid addresses to the allow list', () => {
  expect(formatLine(['', '10.0.0.1', '0.0.0.0/0', '10.0.0.2 -j ACCEPT', 'fd00::1'])).toBe('10.0.0.1,fd00::1')
})
