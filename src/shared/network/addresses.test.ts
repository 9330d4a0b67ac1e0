import { expect, test } from 'vitest'
import {
  getNetworkAddress,
  isAddress,
  isLanAddress,
  isLoopbackOrUnspecified,
  isNonPublicAddress,
  isInSubnet,
  overlap,
  parseSubnet,
} from './addresses.ts'

test.each(['1.2.3', '167772161', '0xa.0.0.1', '010.0.0.1', '10.0.0.256', 'fe80::1%eth0', '1::2::3', ''])(
  'rejects “%s” as an address and as a subnet',
  (text) => {
    expect(isAddress(text)).toBe(false)
    expect(parseSubnet(`${text}/24`)).toBeNull()
  },
)

test('subnets never overlap across IP versions, and contain nothing beyond their range', () => {
  expect(overlap('0.0.0.0/0', '::/0')).toBe(false)
  expect(isInSubnet('10.0.0.1', '::/0')).toBe(false)
  expect(isInSubnet('10.0.0.255', '10.0.0.0/24')).toBe(true)
  expect(isInSubnet('10.0.1.0', '10.0.0.0/24')).toBe(false)
  expect(isInSubnet('10.0.0.0/23', '10.0.0.0/24')).toBe(false)
})

test('finds the network address, also if the address is abbreviated', () => {
  expect(['172.20.1.5/12', 'FD00::1:2/64'].map(getNetworkAddress)).toEqual(['172.16.0.0', 'fd00::'])
})

test.each([
  // address, LAN, non-public, loopback or unspecified
  ['172.31.0.1', true, true, false],
  ['::ffff:192.168.0.1', true, true, false],
  ['fd00::1', true, true, false],
  ['100.64.0.1', false, true, false],
  ['fe80::1%eth0', false, true, false],
  ['127.0.0.2', false, true, true],
  ['::', false, false, true],
  ['172.32.0.1', false, false, false],
  ['203.0.113.1', false, false, false],
  ['fd.example.test', false, false, false],
])('classifies %s', (address, ...expected) => {
  expect([isLanAddress, isNonPublicAddress, isLoopbackOrUnspecified].map((is) => is(address))).toEqual(
    expected,
  )
})
