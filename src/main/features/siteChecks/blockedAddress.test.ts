import { expect, test } from 'vitest'
import { isBlockedAddress } from './blockedAddress.ts'

test('blocks link-local and reserved addresses in every notation', () => {
  const blocked = [
    '169.254.1.1',
    '::ffff:a9fe:101',
    'fe80::1',
    'fe80::1%eth0',
    'fd00:ec2::1',
    '0.0.0.0',
    '::',
    'a.test',
  ]
  expect(blocked.filter((address) => !isBlockedAddress(address, false))).toEqual([])
})

test.each([
  ['0.0.0.0', '0.255.255.255', '1.0.0.0'],
  ['100.100.100.200', '100.100.100.200', '100.100.100.201'],
  ['127.0.0.0', '127.255.255.255', '128.0.0.0'],
  ['169.254.0.0', '169.254.255.255', '169.255.0.0'],
  ['224.0.0.0', '255.255.255.255', '223.255.255.255'],
  ['fd00:ec2::', 'fd00:ec2:ffff:ffff:ffff:ffff:ffff:ffff', 'fd00:ec3::'],
  ['FE80::', 'febf:ffff:ffff:ffff:ffff:ffff:ffff:ffff', 'fec0::'],
  ['ff00::', 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff', 'feff::'],
])('blocks %s to %s, but not %s', (...addresses) => {
  for (const prefix of addresses[0].includes(':') ? [''] : ['', '::ffff:', '::FFFF:'])
    expect(addresses.map((each) => isBlockedAddress(prefix + each, true))).toEqual([true, true, false])
})

test('blocks ambiguous notations and zones, whichever address they stand for', () => {
  const blocked = ['', '10.1', '167772161', '0xa.0.0.1', '012.0.0.1', ' 10.0.0.1', '10.0.0.1/32', 'fd00::1%1']
  expect(blocked.filter((address) => !isBlockedAddress(address, false))).toEqual([])
})

test('allows private and public addresses, and loopback only for a local cluster', () => {
  const addresses = ['10.0.0.1', '203.0.113.1', '2001:db8::1', '127.0.0.2', '::1', '::ffff:7f00:1']
  expect(addresses.filter((address) => isBlockedAddress(address, false))).toEqual([])
  expect(addresses.filter((address) => isBlockedAddress(address, true))).toEqual(addresses.slice(3))
})
