import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseSwarmPorts } from './findExposedSwarmPorts.ts'

const allPorts = ['2377/tcp', '7946/tcp', '7946/udp', '4789/udp']

// The fixtures were recorded on Debian 12. Each firewall was configured to open 2377/tcp. The nftables
// fixture also opens 4789/udp for IPv6.
test.each([
  ['none', allPorts],
  ['ufw', ['2377/tcp']],
  ['nftables', ['2377/tcp', '4789/udp']],
  ['firewalld', ['2377/tcp']],
  ['firewalldRestricted', []],
])('finds the open ports with %s', (name, open) => {
  const file = join(import.meta.dirname, '../../../testing/data/firewalls', `${name}.txt`)
  expect(parseSwarmPorts(readFileSync(file, 'utf8'), 4789)?.open).toEqual(open)
})

test.each([
  ['! -s 10.0.0.0/24 -j DROP', []],
  ['-s 192.0.2.1/32 -j DROP', allPorts],
  ['-i eth1 -j DROP', allPorts],
  ['-m recent --rcheck -j DROP', allPorts],
  ['-j ACCEPT\n-A INPUT -j DROP', allPorts],
  ['-m recent --rcheck -j ACCEPT\n-A INPUT -j DROP', allPorts],
  ['-s 0.0.0.0/0 -j ACCEPT\n-A INPUT -j DROP', allPorts],
  ['-m conntrack --ctstate INVALID -j DROP', allPorts],
  ['-m set --match-set banned src -j DROP', allPorts],
  ['-j LOG', allPorts],
  ['-j RETURN\n-A INPUT -j DROP', allPorts],
  ['-m comment --comment "-j DROP" -j ACCEPT', allPorts],
  ['-i eth+ -p udp -m multiport --dports 4000:5000,7946 -j REJECT', ['2377/tcp', '7946/tcp']],
])('evaluates the rule %s', (rule, open) => {
  const output = `=== route4\ndefault dev eth0\n=== iptables\n*filter\n:INPUT ACCEPT\n-A INPUT ${rule}\n=== end\n`
  expect(parseSwarmPorts(output, 4789)?.open).toEqual(open)
})

test.each([
  ['ip', 'drop', []],
  ['ip6', 'drop', allPorts],
  ['bridge', 'drop', allPorts],
  ['inet', 'ip6 saddr ::/0 drop', allPorts],
  ['inet', 'meta mark 1 drop', allPorts],
  ['inet', 'tcp dport @closed drop', allPorts],
  ['inet', 'ip saddr . tcp dport @open accept\ndrop', ['2377/tcp', '7946/tcp']],
  ['inet', 'iifname vmap @zones\ndrop', allPorts],
  ['inet', 'tcp dport != 2377 drop', ['2377/tcp', '7946/udp', '4789/udp']],
])('evaluates the nftables rule %s %j', (family, rule, open) => {
  const chain = `chain input {\ntype filter hook input priority 0; policy accept;\n${rule}\n}`
  expect(parseSwarmPorts(`=== nft\ntable ${family} own {\n${chain}\n}\n=== end\n`, 4789)?.open).toEqual(open)
})

test('returns null for truncated output', () => {
  expect(parseSwarmPorts('=== iptables\n*filter\n:INPUT DROP\n', 4789)).toBeNull()
})

const dockerUser = (rule: string) => `*filter\n:INPUT DROP\n:DOCKER-USER -\n-A DOCKER-USER ${rule}`

test.each([
  [{}, true],
  [{ iptables: dockerUser('-p tcp -m conntrack --ctorigdstport 8080 -j DROP') }, true],
  [{ iptables: dockerUser('-p tcp --dport 8080 -j DROP') }, false],
  [{ iptables: dockerUser('-j RETURN') }, false],
  [{ ip6tables: '*filter\n:INPUT DROP' }, false],
  [{ listeners6: 'tcp LISTEN 0 4096 [::1]:8080 [::]:*' }, false],
  [{ ipv6: '2: eth0 inet6 fd00::1/64' }, undefined],
])('finds a published port that is restricted only on IPv4, with %j', (overrides, expected) => {
  const sections = {
    ipv6: '2: eth0 inet6 2001:db8::1/64',
    listeners6: 'tcp LISTEN 0 4096 [::]:8080 [::]:*',
    iptables: dockerUser('! -s 10.0.0.0/24 -p tcp --dport 80 -j DROP'),
    ...overrides,
    end: '',
  }
  const output = Object.entries(sections)
    .map(([name, text]) => `=== ${name}\n${text}\n`)
    .join('')
  expect(
    parseSwarmPorts(output, 4789)?.isOpenOnlyOnIpv6?.({ port: 8080, proto: 'tcp', containerPort: 80 }),
  ).toBe(expected)
})
