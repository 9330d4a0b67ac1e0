// What is recommended: how many managers, which ones and why; and the addresses that all machines share.
import { describe, expect, it } from 'vitest'
import type { MachineFacts } from '../../../shared/model/setup.ts'
import { recommendAddresses } from './scene.ts'
import { recommendManagers, type Candidate } from './recommendManagers.ts'

const gib = 1024 ** 3
const candidate = (id: string, more: Partial<Candidate> = {}): Candidate => ({
  id,
  hostname: id,
  memoryBytes: 8 * gib,
  diskFreeBytes: 50 * gib,
  blocking: 0,
  warnings: 0,
  ...more,
})
const many = (count: number): Candidate[] => Array.from({ length: count }, (_, n) => candidate(`m${n + 1}`))

describe('managers of a new swarm', () => {
  it.each([
    [0, 0],
    [1, 1],
    [2, 1],
    [3, 3],
    [4, 3],
    [6, 3],
    [7, 5],
    [200, 5],
  ])('of %i machines are %i', (machines, managers) => {
    expect(recommendManagers(many(machines), 0).managers).toHaveLength(managers)
  })

  it('are not two, and it says why', () => {
    expect(recommendManagers(many(2), 0).text).toContain('with 2, both are needed to decide anything')
  })

  it('are the first ones listed where nothing tells machines apart', () => {
    expect(recommendManagers(many(5), 0).managers).toEqual(['m1', 'm2', 'm3'])
  })

  it('are those with nothing against them, then with clearly more memory', () => {
    const machines = [
      candidate('m1', { warnings: 1 }),
      candidate('m2', { memoryBytes: 7.9 * gib }),
      candidate('m3', { blocking: 1 }),
      candidate('m4'),
      candidate('m5', { memoryBytes: 32 * gib }),
      candidate('m6', { memoryBytes: 2 * gib }),
    ]
    expect(recommendManagers(machines, 0).managers).toEqual(['m2', 'm4', 'm5'])
  })

  it('are those that are named so, unless they cannot be set up', () => {
    const named = (...names: string[]) => names.map((name) => candidate(name))
    const managers = (machines: Candidate[]) => recommendManagers(machines, 0).managers
    expect(managers(named('worker1', 'worker2', 'manager1', 'manager2', 'manager3'))).toEqual([
      'manager1',
      'manager2',
      'manager3',
    ])
    expect(managers(named('pi1', 'pi2', 'pi3', 'nas1'))).toEqual(['pi1', 'pi2', 'pi3'])
    const [broken, ...others] = named('swarm-master-1', 'postmaster', 'a', 'b')
    expect(managers([{ ...broken!, blocking: 1 }, ...others])).toEqual(['postmaster', 'a', 'b'])
  })
})

describe('managers added to a swarm', () => {
  it.each([
    [1, 1, 0, 'with one more both would be needed'],
    [1, 2, 2, 'with 3 one of them may fail'],
    [2, 1, 1, 'with 3 one of them may fail'],
    [3, 9, 0, 'the swarm has 3 managers, and one of them may fail'],
    [4, 2, 1, 'with 5 2 of them may fail'],
    [5, 9, 0, 'and 2 of them may fail'],
  ])('that has %i: of %i machines %i', (existing, machines, managers, text) => {
    const recommended = recommendManagers(many(machines), existing)
    expect(recommended.managers).toHaveLength(managers)
    expect(recommended.text).toContain(text)
  })
})

describe('addresses', () => {
  const machine = (id: string, ...addresses: string[]) => ({
    id,
    addresses: addresses.map((address, n): MachineFacts['addresses'][number] => ({
      address,
      interface: `eth${n}`,
      mtu: 1500,
      defaultRoute: n === 0,
    })),
  })
  const recommended = (...machines: ReturnType<typeof machine>[]) => [
    ...recommendAddresses(machines).values(),
  ]

  it('are of the default route where all share that network', () => {
    expect(
      recommended(machine('a', '10.0.0.1', '192.168.5.1'), machine('b', '10.0.0.2', '192.168.5.2')),
    ).toEqual(['10.0.0.1', '10.0.0.2'])
  })

  it('are of the private network that all share, where public ones differ', () => {
    expect(
      recommended(machine('a', '203.0.113.5', '10.1.0.4'), machine('b', '198.51.100.9', '10.1.0.7')),
    ).toEqual(['10.1.0.4', '10.1.0.7'])
  })

  it('are of a wider network where no narrow one is shared, and of the default route where none is', () => {
    expect(recommended(machine('a', '10.1.1.4'), machine('b', '10.1.2.7', '172.16.0.1'))).toEqual([
      '10.1.1.4',
      '10.1.2.7',
    ])
    expect(recommended(machine('a', '203.0.113.5'), machine('b', '8.8.4.4', '10.0.0.1'))).toEqual([
      '203.0.113.5',
      '8.8.4.4',
    ])
  })

  it('may be IPv6, and are left out where a machine has none', () => {
    expect(recommended(machine('a', 'fd00:1:2:3::a'), machine('b', 'fd00:1:2:3::b'))).toEqual([
      'fd00:1:2:3::a',
      'fd00:1:2:3::b',
    ])
    expect([...recommendAddresses([machine('a'), machine('b', '10.0.0.1')])]).toEqual([['b', '10.0.0.1']])
  })

  it('are private where machines share such a network, though their public ones are neighbours, too', () => {
    expect(
      recommended(machine('a', '203.0.113.5', '10.1.0.4'), machine('b', '203.0.113.9', '10.1.0.7')),
    ).toEqual(['10.1.0.4', '10.1.0.7'])
  })

  describe('at common clouds', () => {
    /** Its anchor is on the interface of the public address, and no other machine reaches it. */
    const droplet = (id: string, open: string, anchor: string, inside: string) => {
      const { addresses } = machine(id, open, inside)
      return {
        id,
        addresses: addresses.flatMap((each, n) => (n === 0 ? [{ ...each, address: anchor }, each] : [each])),
      }
    }

    it('are of the private network with an interface of its own, not those beside the public ones', () => {
      const a = droplet('a', '161.35.1.5', '10.19.0.5', '10.114.0.2')
      expect(recommended(a, droplet('b', '46.101.7.7', '10.19.0.6', '10.114.3.4'))).toEqual([
        '10.114.0.2',
        '10.114.3.4',
      ])
      // In another region: its private network only begins with the same 10.
      expect(recommended(a, droplet('b', '46.101.7.7', '10.19.0.6', '10.135.0.2'))).toEqual([
        '161.35.1.5',
        '46.101.7.7',
      ])
      expect(recommended(a)).toEqual(['161.35.1.5'])
    })

    it('are beside the public ones where that is the only private network', () => {
      const linode = (id: string, ...addresses: string[]) => ({
        id,
        addresses: machine(id, ...addresses).addresses.map((each) => ({
          ...each,
          interface: 'eth0',
          defaultRoute: true,
        })),
      })
      expect(
        recommended(
          linode('a', '172.105.1.1', '192.168.140.5', '2a01:7e00::f03c:1'),
          linode('b', '45.79.1.1', '192.168.140.9', '2a01:7e00::f03c:2'),
        ),
      ).toEqual(['192.168.140.5', '192.168.140.9'])
    })

    it('are no IPv6 ones that begin alike, as long as all have IPv4', () => {
      const a = machine('a', '172.105.1.1', '2a01:7e00::f03c:1')
      expect(recommended(a, machine('b', '45.79.1.1', '2a01:7e00::f03c:2'))).toEqual([
        '172.105.1.1',
        '45.79.1.1',
      ])
      expect(recommended(a, machine('b', '2a01:7e00::f03c:2'))).toEqual([
        '2a01:7e00::f03c:1',
        '2a01:7e00::f03c:2',
      ])
    })

    it('are those of routed private networks, whatever a VPN beside them has', () => {
      expect(
        recommended(machine('a', '10.1.0.5', '100.101.1.1'), machine('b', '10.2.0.5', '100.80.2.2')),
      ).toEqual(['10.1.0.5', '10.2.0.5'])
    })

    it('are those of the VPN where one machine is at home and another in a cloud', () => {
      expect(
        recommended(
          machine('a', '192.168.1.10', '100.101.1.1'),
          machine('b', '172.31.5.4', '100.80.2.2'),
          machine('c', '172.31.9.4', '100.70.3.3'),
        ),
      ).toEqual(['100.101.1.1', '100.80.2.2', '100.70.3.3'])
    })

    it('are none that another machine has as well, unless it has no other', () => {
      expect(
        recommended(machine('a', '10.0.2.15', '192.168.56.11'), machine('b', '10.0.2.15', '192.168.56.12')),
      ).toEqual(['192.168.56.11', '192.168.56.12'])
      expect(recommended(machine('a', '10.0.2.15'), machine('b', '10.0.2.15'))).toEqual([
        '10.0.2.15',
        '10.0.2.15',
      ])
    })
  })

  describe('beside those that others advertise already', () => {
    const beside = (fixed: readonly string[], ...machines: ReturnType<typeof machine>[]) => [
      ...recommendAddresses(machines, fixed).values(),
    ]
    const joining = machine('a', '5.75.1.9', '10.0.0.5')

    it('are on the network where most of them are', () => {
      expect(beside(['10.0.0.2'], joining)).toEqual(['10.0.0.5'])
      expect(beside(['10.0.7.2', '10.0.8.2', '5.75.1.3'], joining)).toEqual(['10.0.0.5'])
      expect(beside(['172.16.0.2'], machine('a', '172.105.1.1', '172.31.0.2'))).toEqual(['172.31.0.2'])
    })

    it('are public where those are, even if the new ones share a private network', () => {
      expect(beside(['65.108.1.1', '116.203.1.1'], joining, machine('b', '78.46.1.1', '10.0.0.6'))).toEqual([
        '5.75.1.9',
        '78.46.1.1',
      ])
    })

    it('are IPv6 where those are', () => {
      expect(beside(['fd00:1:2:3::a'], machine('a', '10.0.0.5', 'fd00:1:2:3::b'))).toEqual(['fd00:1:2:3::b'])
    })
  })
})
