// Opened ports that close again when their machine restarts, and what keeps them open there.
import { describe, expect, it } from 'vitest'
import { keepOpen } from './keepOpen.ts'
import { openPort, type Opening } from './openPort.ts'
import type { Place } from './readRules.ts'

const opening: Opening = { proto: 'tcp', port: 2377, peers: ['10.0.0.2'], direction: 'in' }
const openedBy = (place: Place): readonly string[] => openPort(place, opening).commands
const byIptables = openedBy({ tool: 'iptables', table: 'filter', chain: 'INPUT' })
const byNft = openedBy({ tool: 'nft', family: 'inet', table: 'filter', chain: 'input' })
const system = (id: string, ...like: string[]) => ({ id, version: '', name: '', like })

describe('a port that was opened', () => {
  it('stays open by itself where the firewall keeps its rules', () => {
    expect(keepOpen(openedBy({ tool: 'ufw' }), system('ubuntu', 'debian'))).toBeNull()
    const firewalld = openedBy({ tool: 'firewalld', zone: 'public', denies: false })
    expect(keepOpen(firewalld, system('fedora'))).toBeNull()
  })

  it.each([
    [
      'debian',
      'DEBIAN_FRONTEND=noninteractive apt-get install -y iptables-persistent && netfilter-persistent save',
    ],
    [
      'rocky',
      'yum install -y iptables-services && iptables-save >/etc/sysconfig/iptables && systemctl enable iptables',
    ],
    ['alpine', 'rc-service iptables save && rc-update add iptables'],
    ['arch', 'iptables-save -f /etc/iptables/iptables.rules && systemctl enable iptables'],
  ])('by iptables is kept the way of %s', (id, command) => {
    expect(keepOpen(byIptables, system(id))).toEqual([command])
  })

  it('by nft is added to the file that is loaded at the start, which must still load by itself', () => {
    expect(keepOpen(byNft, system('debian'))).toEqual([
      'cp -p /etc/nftables.conf /etc/nftables.conf.new',
      "echo 'insert rule inet filter input ip saddr 10.0.0.2 tcp dport 2377 accept' >>/etc/nftables.conf.new",
      '(echo flush ruleset; cat /etc/nftables.conf.new) | nft -c -f - && mv /etc/nftables.conf.new /etc/nftables.conf && systemctl enable nftables',
    ])
  })

  it('closes again in a way that is not known here on other systems, and for rules of the old iptables', () => {
    expect(keepOpen(byIptables, system('opensuse-leap', 'suse'))).toEqual([])
    const legacy = openedBy({ tool: 'iptables-legacy', table: 'filter', chain: 'INPUT' })
    expect(keepOpen(legacy, system('debian'))).toEqual([])
  })
})
