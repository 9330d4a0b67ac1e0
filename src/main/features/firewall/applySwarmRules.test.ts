import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { planSwarmRules } from './applySwarmRules.ts'
import { parseRules } from './readRules.ts'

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

it('never bypasses the port restriction', () => {
  const peer = '192.0.2.7'
  expect(plan(recorded('firewalldRestricted'), { peer })).toEqual(plan(recorded('firewalld'), { peer }))
  const restricted =
    '=== iptables\n*security\n:INPUT ACCEPT\n:SWARMDECK-INPUT -\n-A INPUT -j SWARMDECK-INPUT\n-A SWARMDECK-INPUT -p udp -j DROP\n=== end\n'
  expect(plan(restricted)).toEqual([])
})
