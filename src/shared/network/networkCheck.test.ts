import { describe, expect, it } from 'vitest'
import { subnetFaults, type WantedSubnet } from './networkCheck.ts'
import { isWithin, overlap } from './subnets.ts'

const present = [{ name: 'back', subnets: ['10.20.0.0/24', 'fd00:1::/64'] }]
const faults = (...subnets: readonly WantedSubnet[]) =>
  subnetFaults(subnets, present).map(({ field, message }) => `${field}: ${message}`)

describe('the subnets of a new network', () => {
  it('are fine where they are whole, apart, and hold what they are given', () => {
    expect(
      faults(
        { subnet: '10.21.0.0/24', gateway: '10.21.0.1', ipRange: '10.21.0.128/25' },
        { subnet: 'fd00:2::/64', gateway: 'fd00:2::1' },
      ),
    ).toEqual([])
  })

  it('are refused at their field where they are none, or do not begin at their first address', () => {
    expect(faults({ subnet: '10.21.0.0' })).toEqual(['subnets.0.subnet: A subnet reads like 10.20.0.0/24.'])
    expect(faults({ subnet: '10.21.0.7/24' })[0]).toContain('begins at its first address')
    expect(faults({ subnet: '10.21.0.0/33' })[0]).toContain('reads like')
  })

  it('must not be cut from what another network has, nor from each other', () => {
    expect(faults({ subnet: '10.20.0.128/25' })).toEqual([
      'subnets.0.subnet: It overlaps with 10.20.0.0/24 of the network back.',
    ])
    expect(faults({ subnet: 'fd00:1::/48' })[0]).toContain('network back')
    expect(faults({ subnet: '10.30.0.0/16' }, { subnet: '10.30.4.0/24' })).toEqual([
      'subnets.1.subnet: It overlaps with 10.30.0.0/16 above.',
    ])
  })

  it('hold their gateway and their range', () => {
    expect(faults({ subnet: '10.21.0.0/24', gateway: '10.22.0.1', ipRange: '10.21.0.0/16' })).toEqual([
      'subnets.0.gateway: It lies outside of 10.21.0.0/24.',
      'subnets.0.ipRange: A range is a part of 10.21.0.0/24, as in 10.21.0.0/28.',
    ])
    expect(faults({ subnet: '10.21.0.0/24', gateway: '10.21.0.1/24' })[0]).toContain('one address')
  })

  it('never overlap across versions, and an address is in its own subnet only', () => {
    expect(overlap('0.0.0.0/0', '::/0')).toBe(false)
    expect(isWithin('10.0.0.255', '10.0.0.0/24')).toBe(true)
    expect(isWithin('10.0.1.0', '10.0.0.0/24')).toBe(false)
  })
})
