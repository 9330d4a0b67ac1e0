import { describe, expect, it } from 'vitest'
import { createSandboxHost } from '../../../testing/docker/sandboxHost.ts'
import { getPersistCommands } from './persistRules.ts'
import { getOpenPortCommands } from './openPort.ts'
import type { RuleLocation } from './readRules.ts'

const opening = { proto: 'tcp', port: 2377, peer: '10.0.0.2', direction: 'in' } as const
const openedBy = (place: RuleLocation): readonly string[] =>
  getOpenPortCommands([{ ...opening, place }]).commands
const byIptables = openedBy({ tool: 'iptables', table: 'filter', chain: 'INPUT' })
const byNft = openedBy({ tool: 'nft', family: 'inet', table: 'filter', chain: 'input' })
const system = (id: string, ...like: string[]) => ({ os: { id, version: '', name: '', like }, hasUfw: false })

describe('persisting an opened port', () => {
  it('needs no commands with ufw or firewalld', () => {
    expect(getPersistCommands(openedBy({ tool: 'ufw' }), system('ubuntu', 'debian'))).toBeNull()
    const firewalld = openedBy({ tool: 'firewalld', zone: 'public', hasPriorities: false })
    expect(getPersistCommands(firewalld, system('fedora'))).toBeNull()
  })

  it.each([
    [
      'debian',
      'DEBIAN_FRONTEND=noninteractive apt-get install -y --no-remove iptables-persistent && netfilter-persistent save && sed -i /SWARMDECK-/d /etc/iptables/rules.v[46]',
    ],
    [
      'rocky',
      'yum install -y iptables-services && iptables-save >/etc/sysconfig/iptables && sed -i /SWARMDECK-/d /etc/sysconfig/iptables && systemctl enable iptables',
    ],
    [
      'alpine',
      'rc-service iptables save && sed -i /SWARMDECK-/d /etc/iptables/rules*-save && rc-update add iptables',
    ],
    [
      'arch',
      'iptables-save -f /etc/iptables/iptables.rules && sed -i /SWARMDECK-/d /etc/iptables/iptables.rules && systemctl enable iptables',
    ],
  ])('saves iptables rules on %s, without the port restriction', (id, command) => {
    expect(getPersistCommands(byIptables, system(id))).toEqual([command])
  })

  it('appends nft rules to the boot file after checking that it still loads', () => {
    expect(getPersistCommands(byNft, system('debian'))).toEqual([
      'cp -p /etc/nftables.conf /etc/nftables.conf.new',
      'echo \'insert rule inet filter input ip saddr 10.0.0.2 tcp dport 2377 accept comment "swarmdeck-node"\' >>/etc/nftables.conf.new',
      '(echo flush ruleset; cat /etc/nftables.conf.new) | nft -c -f - && mv /etc/nftables.conf.new /etc/nftables.conf && systemctl enable nftables',
    ])
  })

  it('does not install a package that would remove ufw', () => {
    expect(getPersistCommands(byIptables, { ...system('debian'), hasUfw: true })).toEqual([])
  })

  it('is unsupported on other systems and for iptables-legacy', () => {
    expect(getPersistCommands(byIptables, system('opensuse-leap', 'suse'))).toEqual([])
    const legacy = openedBy({ tool: 'iptables-legacy', table: 'filter', chain: 'INPUT' })
    expect(getPersistCommands(legacy, system('debian'))).toEqual([])
  })
})

it('keeps the boot file if nft rejects the extended copy', { tags: 'linux' }, () => {
  const host = createSandboxHost({ nft: 'exit 1', systemctl: 'refuse' })
  host.write({ '/etc/nftables.conf': 'table inet filter {}\n' })
  expect(host.run(getPersistCommands(byNft, system('debian'))?.join('\n') ?? '').code).toBe(1)
  expect(host.read('/etc/nftables.conf')).toBe('table inet filter {}\n')
})
