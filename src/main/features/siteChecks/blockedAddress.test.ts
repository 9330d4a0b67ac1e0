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

test('allows private and public addresses, and loopback only for a local cluster', () => {
  const addresses = ['10.0.0.1', '203.0.113.1', '2001:db8::1', '127.0.0.2', '::1', '::ffff:7f00:1']
  expect(addresses.filter((address) => isBlockedAddress(address, false))).toEqual([])
  expect(addresses.filter((address) => isBlockedAddress(address, true))).toEqual(addresses.slice(3))
})
