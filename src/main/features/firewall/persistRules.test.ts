import { describe, expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { getPersistCommands } from './persistRules.ts'
import type { RuleLocation } from './readRules.ts'

const byIptables: RuleLocation[] = [{ tool: 'iptables', table: 'filter', chain: 'INPUT' }]
const byNft: RuleLocation[] = [{ tool: 'nft', family: 'inet', table: 'filter', chain: 'input' }]
const system = (id: string, ...like: string[]) => ({
  os: { id, version: '', name: '', like },
  hasUfw: false,
  bootFiles: new Map(),
})

describe('persisting an opened port', () => {
  it('needs no commands with ufw or firewalld', () => {
    expect(getPersistCommands([{ tool: 'ufw' }], system('ubuntu', 'debian'))).toBeNull()
    const firewalld = [{ tool: 'firewalld', zone: 'public', hasPriorities: false }] as const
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

  it('installs nothing if a service already loads the firewall, even with ufw installed', () => {
    const bootFiles = new Map([
      ['iptables', { path: '/etc/iptables/rules.v4', text: '*filter\n:INPUT DROP' }],
    ])
    const [command] = getPersistCommands(byIptables, { ...system('debian'), hasUfw: true, bootFiles }) ?? []
    expect(command).toMatch(/^cp .* \/etc\/iptables\/rules.v4$/)
  })

  it('does not install a package that would remove ufw', () => {
    expect(getPersistCommands(byIptables, { ...system('debian'), hasUfw: true })).toEqual([])
  })

  it('is unsupported on other systems and for iptables-legacy', () => {
    expect(getPersistCommands(byIptables, system('opensuse-leap', 'suse'))).toEqual([])
    const legacy = [{ tool: 'iptables-legacy', table: 'filter', chain: 'INPUT' }] as const
    expect(getPersistCommands(legacy, system('debian'))).toEqual([])
  })
})

it('appends nft rules to the boot file once, but only if nft accepts the result', { tags: 'linux' }, () => {
  const rule = 'ip saddr 10.0.0.2 tcp dport 2377 accept comment "swarmdeck-node"'
  const host = createSandboxHost({
    nft: `case $1 in list) printf '\\t\\t%s\\n' '${rule}' 'tcp dport 80 accept' ;; -c) [ -e /run/valid ] ;; *) refuse ;; esac`,
    systemctl: '',
  })
  const save = () => host.run(getPersistCommands(byNft, system('debian'))?.join('\n') ?? '').code
  host.write({ '/etc/nftables.conf': 'table inet filter {}' })
  expect(save()).toBe(1)
  expect(host.read('/etc/nftables.conf')).toBe('table inet filter {}')
  expect(host.calls()).not.toContain('systemctl enable nftables')

  host.write({ '/run/valid': '' })
  expect([save(), save()]).toEqual([0, 0])
  expect(host.read('/etc/nftables.conf')).toBe(
    `table inet filter {}\ninsert rule inet filter input ${rule}\n`,
  )
  expect(host.calls()).toContain('systemctl enable nftables')
})
