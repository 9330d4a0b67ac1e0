import { describe, expect, it } from 'vitest'
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { recommendAddresses } from './buildSwarmConfig.ts'
import { recommendManagers, type Candidate } from './recommendManagers.ts'

const GIB = 1024 ** 3
const candidate = (id: string, overrides: Partial<Candidate> = {}): Candidate => ({
  id,
  hostname: id,
  memoryBytes: 8 * GIB,
  diskFreeBytes: 50 * GIB,
  blocking: 0,
  warnings: 0,
  ...overrides,
})
const many = (count: number): Candidate[] => Array.from({ length: count }, (_, n) => candidate(`m${n + 1}`))

describe('managers for a new swarm', () => {
  it.each([
    [0, 0],
    [1, 1],
    [2, 1],
    [3, 3],
    [4, 3],
    [6, 3],
    [7, 5],
    [200, 5],
  ])('for %i servers, recommends %i', (machines, managers) => {
    expect(recommendManagers(many(machines), 0).managers).toHaveLength(managers)
  })

  it('explains why it does not recommend two', () => {
    expect(recommendManagers(many(2), 0).text).toContain('losing either one would block all changes')
  })

  it('picks the first servers if all are equal', () => {
    expect(recommendManagers(many(5), 0).managers).toEqual(['m1', 'm2', 'm3'])
  })

  it('prefers servers without problems, then servers with much more memory', () => {
    const machines = [
      candidate('m1', { warnings: 1 }),
      candidate('m2', { memoryBytes: 7.9 * GIB }),
      candidate('m3', { blocking: 1 }),
      candidate('m4'),
      candidate('m5', { memoryBytes: 32 * GIB }),
      candidate('m6', { memoryBytes: 2 * GIB }),
    ]
    expect(recommendManagers(machines, 0).managers).toEqual(['m2', 'm4', 'm5'])
  })

  it('prefers servers named manager or master, unless they are blocked', () => {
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
    [1, 1, 0, 'A second manager would not help'],
    [1, 2, 2, 'With 3 managers, it will tolerate 1 manager failure.'],
    [2, 1, 1, 'With 3 managers, it will tolerate 1 manager failure.'],
    [3, 9, 0, 'The swarm has 3 managers and tolerates 1 manager failure.'],
    [4, 2, 1, 'With 5 managers, it will tolerate 2 manager failures.'],
    [5, 9, 0, 'and tolerates 2 manager failures.'],
  ])('with %i managers and %i new servers, recommends %i more', (existing, machines, managers, text) => {
    const recommended = recommendManagers(many(machines), existing)
    expect(recommended.managers).toHaveLength(managers)
    expect(recommended.text).toContain(text)
  })
})

describe('recommendAddresses', () => {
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

  it('uses the default route if all servers share its network', () => {
    expect(
      recommended(machine('a', '10.0.0.1', '192.168.5.1'), machine('b', '10.0.0.2', '192.168.5.2')),
    ).toEqual(['10.0.0.1', '10.0.0.2'])
  })

  it('uses the shared private network if the public networks differ', () => {
    expect(
      recommended(machine('a', '203.0.113.5', '10.1.0.4'), machine('b', '198.51.100.9', '10.1.0.7')),
    ).toEqual(['10.1.0.4', '10.1.0.7'])
  })

  it('falls back to a wider network, then to the default route', () => {
    expect(recommended(machine('a', '10.1.1.4'), machine('b', '10.1.2.7', '172.16.0.1'))).toEqual([
      '10.1.1.4',
      '10.1.2.7',
    ])
    expect(recommended(machine('a', '203.0.113.5'), machine('b', '8.8.4.4', '10.0.0.1'))).toEqual([
      '203.0.113.5',
      '8.8.4.4',
    ])
  })

  it('supports IPv6 and omits servers without an address', () => {
    expect(recommended(machine('a', 'fd00:1:2:3::a'), machine('b', 'fd00:1:2:3::b'))).toEqual([
      'fd00:1:2:3::a',
      'fd00:1:2:3::b',
    ])
    expect([...recommendAddresses([machine('a'), machine('b', '10.0.0.1')])]).toEqual([['b', '10.0.0.1']])
  })

  it('prefers a shared private network to a shared public one', () => {
    expect(
      recommended(machine('a', '203.0.113.5', '10.1.0.4'), machine('b', '203.0.113.9', '10.1.0.7')),
    ).toEqual(['10.1.0.4', '10.1.0.7'])
  })

  describe('on common cloud providers', () => {
    /** A DigitalOcean droplet. Its anchor IP is on the public interface, but other servers cannot reach it. */
    const droplet = (id: string, publicAddress: string, anchor: string, privateAddress: string) => {
      const { addresses } = machine(id, publicAddress, privateAddress)
      return {
        id,
        addresses: addresses.flatMap((each, n) => (n === 0 ? [{ ...each, address: anchor }, each] : [each])),
      }
    }

    it('prefers a private network that has its own interface', () => {
      const a = droplet('a', '161.35.1.5', '10.19.0.5', '10.114.0.2')
      expect(recommended(a, droplet('b', '46.101.7.7', '10.19.0.6', '10.114.3.4'))).toEqual([
        '10.114.0.2',
        '10.114.3.4',
      ])
      // Server b is in another region. The two private addresses share only their first octet, which suggests
      // separate networks, so the public addresses are recommended.
      expect(recommended(a, droplet('b', '46.101.7.7', '10.19.0.6', '10.135.0.2'))).toEqual([
        '161.35.1.5',
        '46.101.7.7',
      ])
      expect(recommended(a)).toEqual(['161.35.1.5'])
    })

    it('uses a private address on the public interface if there is no other', () => {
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

    it('prefers IPv4 to a shared IPv6 prefix if all servers have IPv4', () => {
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

    it('prefers routed private networks to a VPN', () => {
      expect(
        recommended(machine('a', '10.1.0.5', '100.101.1.1'), machine('b', '10.2.0.5', '100.80.2.2')),
      ).toEqual(['10.1.0.5', '10.2.0.5'])
    })

    it('uses the VPN if one server is at home and others are in a cloud', () => {
      expect(
        recommended(
          machine('a', '192.168.1.10', '100.101.1.1'),
          machine('b', '172.31.5.4', '100.80.2.2'),
          machine('c', '172.31.9.4', '100.70.3.3'),
        ),
      ).toEqual(['100.101.1.1', '100.80.2.2', '100.70.3.3'])
    })

    it('avoids a duplicate address unless the server has no other', () => {
      expect(
        recommended(machine('a', '10.0.2.15', '192.168.56.11'), machine('b', '10.0.2.15', '192.168.56.12')),
      ).toEqual(['192.168.56.11', '192.168.56.12'])
      expect(recommended(machine('a', '10.0.2.15'), machine('b', '10.0.2.15'))).toEqual([
        '10.0.2.15',
        '10.0.2.15',
      ])
    })
  })

  describe('at two homes', () => {
    it('uses the VPN if the home networks differ', () => {
      expect(
        recommended(
          machine('a', '192.168.1.21', '100.73.7.1'),
          machine('b', '192.168.178.22', '100.82.14.2'),
        ),
      ).toEqual(['100.73.7.1', '100.82.14.2'])
    })

    it('does not mistake a cloud network in 192.168.0.0/16 for home networks', () => {
      expect(
        recommended(
          machine('a', '203.0.113.5', '192.168.140.5'),
          machine('b', '203.0.113.9', '192.168.201.9'),
        ),
      ).toEqual(['192.168.140.5', '192.168.201.9'])
    })

    const lan = ['192.168.1.21', '192.168.1.22']
    const vpn = ['100.73.7.1', '100.82.14.2']
    it.each([
      ['ZeroTier addresses were entered', 'ztabc', 2800, vpn, [], vpn],
      ['WireGuard addresses were entered', 'homes', 1420, vpn, [], vpn],
      ['only one VPN address was entered', 'tailscale0', 1280, ['100.73.7.1', 'nas'], [], lan],
      ['the entered addresses are not on a VPN', 'eth1', 1500, vpn, [], lan],
      ['the existing nodes use the LAN', 'tailscale0', 1280, vpn, ['192.168.1.20'], lan],
    ])('picks the network if the ranges are equal and %s', (_, name, mtu, hosts, fixed, expected) => {
      const machines = hosts.map((host, n) => ({
        id: host,
        host,
        addresses: [
          ...machine(host, lan[n] ?? '').addresses,
          { address: vpn[n] ?? '', interface: name, mtu, defaultRoute: false },
        ],
      }))
      expect([...recommendAddresses(machines, fixed).values()]).toEqual(expected)
    })
  })

  describe('with existing nodes', () => {
    const recommendWith = (fixed: readonly string[], ...machines: ReturnType<typeof machine>[]) => [
      ...recommendAddresses(machines, fixed).values(),
    ]
    const joining = machine('a', '5.75.1.9', '10.0.0.5')

    it('uses the network that most nodes are on', () => {
      expect(recommendWith(['10.0.0.2'], joining)).toEqual(['10.0.0.5'])
      expect(recommendWith(['10.0.7.2', '10.0.8.2', '5.75.1.3'], joining)).toEqual(['10.0.0.5'])
      expect(recommendWith(['172.16.0.2'], machine('a', '172.105.1.1', '172.31.0.2'))).toEqual(['172.31.0.2'])
    })

    it('uses public addresses if the nodes do, even if the new servers share a private network', () => {
      expect(
        recommendWith(['65.108.1.1', '116.203.1.1'], joining, machine('b', '78.46.1.1', '10.0.0.6')),
      ).toEqual(['5.75.1.9', '78.46.1.1'])
    })

    it('uses IPv6 if the nodes do', () => {
      expect(recommendWith(['fd00:1:2:3::a'], machine('a', '10.0.0.5', 'fd00:1:2:3::b'))).toEqual([
        'fd00:1:2:3::b',
      ])
    })
  })
})
