import { describe, expect, it } from 'vitest'
import { getOpenPortCommands } from './openPort.ts'
import { parseRules, type FirewallRules } from './readRules.ts'
import { findDropRule, type DroppedPackets } from './findDropRule.ts'

const read = (sections: Readonly<Record<string, string>>): FirewallRules => {
  const text = Object.entries(sections).map(([name, output]) => `\n=== ${name}\n${output}`)
  const rules = parseRules(`${text.join('\n')}\n=== end\n`)
  if (rules === null) throw new Error('could not parse the rules')
  return rules
}
const lost: DroppedPackets = { proto: 'udp', port: 4789, peer: '10.0.0.15', count: 50, direction: 'in' }
/**
 * @param getOutput builds a fake firewall listing in which the rule has dropped the given number of packets
 */
const findRule = (getOutput: (packets: number) => Readonly<Record<string, string>>, dropped = lost) =>
  findDropRule(read(getOutput(7)), read(getOutput(57)), dropped)

const iptables = (...rules: string[]): Record<string, string> => ({
  iptables: ['*filter', ':INPUT ACCEPT [0:0]', ':FORWARD DROP [0:0]', ...rules, 'COMMIT'].join('\n'),
})
const nft = (...lines: string[]): Record<string, string> => ({
  nft: ['table inet filter { # handle 3', '  chain input { # handle 1', ...lines, '  }', '}'].join('\n'),
})

describe('findDropRule', () => {
  it('finds the iptables rule or policy whose counter increased', () => {
    const rule = '-A INPUT -s 10.0.0.15/32 -p udp -m udp --dport 4789 -j DROP'
    const other = '[9999:1] -A INPUT -p tcp -m tcp --dport 25 -j DROP'
    expect(findRule((packets) => iptables(other, `[${packets}:99] ${rule}`))).toEqual({
      rule,
      place: { tool: 'iptables', table: 'filter', chain: 'INPUT' },
      isConfirmed: true,
    })
    const policy = (packets: number) => ({ iptables: `*filter\n:INPUT DROP [${packets}:99]\nCOMMIT` })
    expect(findRule(policy)?.rule).toBe('-P INPUT DROP')
    expect(findRule(() => iptables(`[7:1] ${rule}`))).toBeNull()
  })

  it.each(['tcp', 'udp'] as const)('finds the %s rule if both protocols of a port are dropped', (proto) => {
    const both = ['tcp', 'udp']
    const dropped = { ...lost, proto, port: 7946 }
    const counted = (packets: number) =>
      iptables(...both.map((each) => `[${packets}:9] -A INPUT -p ${each} --dport 7946 -j DROP`))
    expect(findRule(counted, dropped)?.rule).toContain(proto)
    expect(findRule(() => nft(...both.map((each) => `${each} dport 7946 drop`)), dropped)?.rule).toContain(
      proto,
    )
  })

  it('finds nftables rules by counter, then by port, then by policy', () => {
    const counted = (packets: number) =>
      nft(`ip saddr 10.0.0.15 udp dport { 4789, 7946 } counter packets ${packets} bytes 99 drop # handle 27`)
    expect(findRule(counted)).toEqual({
      rule: 'ip saddr 10.0.0.15 udp dport { 4789, 7946 } drop',
      place: { tool: 'nft', family: 'inet', table: 'filter', chain: 'input' },
      isConfirmed: true,
    })
    const uncounted = ['tcp dport 25 drop # handle 4', 'udp dport 4789 drop # handle 5']
    expect(findRule(() => nft(...uncounted))).toMatchObject({
      rule: 'udp dport 4789 drop',
      isConfirmed: false,
    })
    const policy = 'type filter hook input priority filter; policy drop;'
    expect(findRule(() => nft(policy, 'tcp dport 22 accept'))).toMatchObject({
      rule: policy,
      isConfirmed: false,
    })
    expect(findRule(() => nft(policy), { ...lost, direction: 'out' })).toBeNull()
  })

  it.each([
    ['filter', { ufw: 'Status: active' }],
    ['mangle', { ufw: 'Status: active' }],
    ['filter', { firewalld: 'public\n1.3.3' }],
  ])('does not attribute a plain rule in the %s table to %j', (table, frontend) => {
    const rules = (packets: number) => ({
      ...frontend,
      iptables: `*${table}\n[${packets}:99] -A INPUT -s 10.0.0.15/32 -p udp --dport 4789 -j DROP\nCOMMIT`,
    })
    expect(findRule(rules)?.place).toEqual({ tool: 'iptables', table, chain: 'INPUT' })
  })

  it('attributes rules to ufw or firewalld if they manage them', () => {
    const ufw = (packets: number) => ({
      ufw: 'Status: active',
      iptables: `*filter\n:INPUT DROP [${packets}:99]\nCOMMIT`,
    })
    expect(findRule(ufw)?.place).toEqual({ tool: 'ufw' })
    const firewalld = {
      firewalld: 'public\n1.3.3',
      nft: 'table inet firewalld {\n chain filter_INPUT {\n reject with icmpx admin-prohibited\n }\n}',
    }
    expect(findRule(() => firewalld)).toEqual({
      rule: '',
      place: { tool: 'firewalld', zone: 'public', hasPriorities: true },
      isConfirmed: false,
    })
  })
})

describe('opening a port to the other nodes', () => {
  const opening = { proto: 'udp', port: 4789, peer: '10.0.0.15', direction: 'in' } as const
  it.each([
    [
      { tool: 'ufw' } as const,
      'ufw prepend allow proto udp from 10.0.0.15 to any port 4789 comment swarmdeck-node',
    ],
    [
      { tool: 'firewalld', zone: 'public', hasPriorities: true } as const,
      `firewall-cmd --zone=public --add-rich-rule='rule priority="-2377" family="ipv4" source address="10.0.0.15" port port="4789" protocol="udp" accept' && `,
    ],
    [
      { tool: 'nft', family: 'inet', table: 'filter', chain: 'input' } as const,
      'nft insert rule inet filter input ip saddr 10.0.0.15 udp dport 4789 accept comment "swarmdeck-node"',
    ],
    [
      { tool: 'iptables', table: 'raw', chain: 'PREROUTING' } as const,
      'iptables -t raw -I PREROUTING 1 -p udp --dport 4789 -s 10.0.0.15 -m comment --comment swarmdeck-node -j ACCEPT',
    ],
  ])('builds the command for $tool', (place, command) => {
    expect(getOpenPortCommands([{ ...opening, place }]).commands[0]).toContain(command)
  })
})
