import { describe, expect, it } from 'vitest'
import { validateSubnets, type SubnetInput } from './networkValidation.ts'

const existing = [{ name: 'back', subnets: ['10.20.0.0/24', 'fd00:1::/64'] }]
const problems = (...subnets: readonly SubnetInput[]) =>
  validateSubnets(subnets, existing, 'overlay').map(({ field, message }) => `${field}: ${message}`)

describe('the subnets of a new network', () => {
  it('are valid if they are aligned, do not overlap, and contain their gateway and range', () => {
    expect(
      problems(
        { subnet: '10.21.0.0/24', gateway: '10.21.0.1', ipRange: '10.21.0.128/25' },
        { subnet: 'fd00:2::/64', gateway: 'fd00:2::1' },
      ),
    ).toEqual([])
  })

  it('are rejected if they are malformed or do not start at the network address', () => {
    expect(problems({ subnet: '10.21.0.0' })).toEqual([
      'subnets.0.subnet: Enter a subnet in CIDR notation, such as 10.20.0.0/24.',
    ])
    expect(problems({ subnet: '10.21.0.7/24' })[0]).toContain('first address of the subnet')
    expect(problems({ subnet: '10.21.0.0/33' })[0]).toContain('CIDR notation')
  })

  it.each([
    ['10.31.0.0/32', 'bridge', 1],
    ['10.31.0.0/30', 'bridge', 0],
    ['10.31.0.0/30', 'overlay', 1],
    ['10.31.0.0/29', 'overlay', 0],
    ['fd00:2::/128', 'overlay', 1],
  ])('need an address for a task: %s with %s has %i problems', (subnet, driver, count) => {
    expect(validateSubnets([{ subnet }], [], driver)).toHaveLength(count)
  })

  it('must not overlap another network or each other', () => {
    expect(problems({ subnet: '10.20.0.128/25' })).toEqual([
      'subnets.0.subnet: This subnet overlaps with 10.20.0.0/24 in the network back.',
    ])
    expect(problems({ subnet: 'fd00:1::/48' })[0]).toContain('network back')
    expect(problems({ subnet: '10.30.0.0/16' }, { subnet: '10.30.4.0/24' })).toEqual([
      'subnets.1.subnet: This subnet overlaps with 10.30.0.0/16 above.',
    ])
  })

  it('must contain their gateway and range', () => {
    expect(problems({ subnet: '10.21.0.0/24', gateway: '10.22.0.1', ipRange: '10.21.0.0/16' })).toEqual([
      'subnets.0.gateway: The gateway must be within 10.21.0.0/24.',
      'subnets.0.ipRange: Enter a range within 10.21.0.0/24, such as 10.21.0.0/28.',
    ])
    expect(problems({ subnet: '10.21.0.0/24', gateway: '10.21.0.1/24' })[0]).toContain('single address')
  })
})
