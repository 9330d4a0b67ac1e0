import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { fakeFirewallNode } from '#testing/nodes/fakeFirewallNode.ts'
import { applySwarmRules, deleteTaggedRules, planSwarmRules } from './applySwarmRules.ts'
import { parseRules, readRules } from './readRules.ts'

const signal = new AbortController().signal
const worker = { address: '10.0.0.1', manager: false }
const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../../testing/data/firewalls', `${name}.txt`), 'utf8')

function plan(
  output: string,
  { peer = '10.0.0.2', manager = false, hasEncryptedNetwork = false, isSetup = false } = {},
) {
  const firewall = parseRules(output)
  if (firewall === null) throw new Error('could not parse the rules')
  const members = [worker, { address: peer, manager: true }]
  return planSwarmRules(
    firewall,
    { ...worker, manager },
    { members, dataPathPort: 4789, hasEncryptedNetwork },
    isSetup,
  )
}

it('adds only the rules that the firewall lacks for a peer', () => {
  const ufw = `=== ufw\nStatus: active\n${recorded('ufw')}`
  expect(plan(ufw)).toEqual([
    'ufw prepend allow proto udp from 10.0.0.2 to any port 4789 comment swarmdeck-node',
    'ufw prepend allow proto esp from 10.0.0.2 to any comment swarmdeck-node',
  ])
  expect(plan(ufw, { peer: '192.0.2.7' })[1]).toContain('udp from 192.0.2.7 to any port 7946,4789')
  expect(plan(ufw, { peer: '' })).toEqual([])
  expect(plan(recorded('none'))).toEqual([])
})

it('changes a working firewall only for a manager, an encrypted network or a setup', () => {
  const output =
    '=== ufw\nStatus: active\n=== iptables\n*filter\n:INPUT DROP\n-A INPUT -m multiport --dports 4789,7946 -j ACCEPT\n=== end\n'
  expect(plan(output)).toEqual([])
  for (const reason of [{ manager: true }, { hasEncryptedNetwork: true }, { isSetup: true }])
    expect(plan(output, reason)).toEqual([expect.stringContaining('2377'), expect.stringContaining('esp')])
})

it('uses iptables if a packet is dropped before it reaches ufw or firewalld', () => {
  const listTools = (output: string) => [...new Set(plan(output).map((command) => command.split(' ')[0]))]
  const ufw = `=== ufw\nStatus: active\n${recorded('ufw')}`
  const jump = '[0:0] -A INPUT -j ufw-before-input'
  const drop = '[0:0] -A INPUT -p udp -m udp --dport 4789 -j DROP'
  expect(listTools(ufw.replace(jump, `${drop}\n${jump}`))).toEqual(['iptables', 'ufw'])
  expect(listTools(ufw.replace(jump, `${jump}\n${drop}`))).toEqual(['ufw'])

  const policy = '*filter\n:INPUT DROP [0:0]\n=== end\n'
  expect(listTools(`=== ufw\nStatus: active\n=== iptables-legacy\n${policy}`)).toEqual(['iptables-legacy'])
  expect(listTools(`=== firewalld\npublic\n1.3.3\n=== iptables\n${policy}`)).toEqual(['iptables'])
})

it('never bypasses the port restriction', () => {
  const peer = '192.0.2.7'
  expect(plan(recorded('firewalldRestricted'), { peer })).toEqual(plan(recorded('firewalld'), { peer }))
  const restricted =
    '=== iptables\n*security\n:INPUT ACCEPT\n:SWARMDECK-INPUT -\n-A INPUT -j SWARMDECK-INPUT\n-A SWARMDECK-INPUT -p udp -j DROP\n=== end\n'
  expect(plan(restricted)).toEqual([])
})

const swarm = { members: [worker, { address: '10.0.0.2', manager: true }], dataPathPort: 4789 }
const node = { ...worker, hostname: 'node1' }

it('opens the ports only to valid peer addresses, and warns if the rules end at a restart', async () => {
  const host = fakeFirewallNode({ policy: 'DROP' })
  const members = [...swarm.members, ...['0.0.0.0/0', 'any'].map((address) => ({ address, manager: false }))]
  const added = await applySwarmRules(host, node, { ...swarm, members }, { signal })
  expect(host.state.rules.map((rule) => rule.split(' ')[2])).toEqual(Array(5).fill('10.0.0.2/32'))
  expect(added?.warnings).toEqual([expect.stringMatching(/^node1: .* next restart/)])
})

it('changes nothing if the rules cannot be read', async () => {
  const host = fakeFirewallNode({ policy: 'DROP', fault: 'unreadable' })
  expect(await applySwarmRules(host, node, swarm, { signal })).toBeNull()
  expect(host.state.rules).toEqual([])
})

it('fails if any rule is rejected, not only the last', { tags: 'linux' }, async () => {
  const host = createSandboxHost({
    'iptables-save': String.raw`printf '*filter\n:INPUT DROP [0:0]\n'`,
    iptables: 'case $* in *7946*) exit 1 ;; esac',
  })
  await expect(applySwarmRules(host, node, swarm, { signal })).rejects.toThrow('status 1')
})

it('also deletes a peer’s tagged rules from the boot files', { tags: 'linux' }, async () => {
  const rule = (peer: string, comment = 'swarmdeck-node') =>
    `-A INPUT -s ${peer}/32 -p esp -m comment --comment ${comment} -j ACCEPT\n`
  const kept = rule('10.0.0.22') + rule('110.0.0.2') + rule('10.0.0.2', 'swarmdeck-nodes')
  const host = createSandboxHost({
    'iptables-save': 'cat /run/rules',
    iptables: `[ "$1 $2 $3 $4" = '-w -t filter -D' ] || refuse; : >/run/rules`,
  })
  host.write({
    '/run/rules': `*filter\n[0:0] ${rule('10.0.0.2')}`,
    '/etc/iptables/rules.v4': rule('10.0.0.2') + kept,
  })
  const firewall = await readRules(host, '', signal)
  await deleteTaggedRules(host, firewall!, (peer) => peer === '10.0.0.2', signal)
  expect(host.read('/etc/iptables/rules.v4')).toBe(kept)
})
