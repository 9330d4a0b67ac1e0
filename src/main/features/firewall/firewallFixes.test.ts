import { expect, it } from 'vitest'
import { buildFirewallFixes, type BlockedRoute } from './firewallFixes.ts'
import { parseRules } from './readRules.ts'

function getFix(ufwRule: string, traffic: Partial<BlockedRoute> = {}) {
  const [fix] = buildFirewallFixes([
    {
      at: { id: 'n3', name: 'node3', address: '10.0.0.13' },
      peer: '10.0.0.11',
      proto: 'udp',
      port: 4789,
      direction: 'in',
      drop: { rule: '', place: { tool: 'ufw' }, isConfirmed: true },
      rules: parseRules(`=== ufwRules\nufw allow 22/tcp\nufw ${ufwRule}\n=== end\n`) ?? expect.fail(),
      ...traffic,
    },
  ]).values()
  return fix ?? expect.fail()
}

it.each<[string, Partial<BlockedRoute>]>([
  ['deny from 10.0.0.11 to any port 4789 proto udp', {}],
  ['reject log from 10.0.0.11 to any port 4789 proto udp', {}],
  ['deny out to 10.0.0.11 port 4789 proto udp', { direction: 'out' }],
  ['deny from 10.0.0.11 proto esp', { proto: 'esp' }],
])('replaces the ufw rule “%s”, and says so', (rule, traffic) => {
  const { commands, warning, note } = getFix(`${rule} comment 'why'`, traffic)
  expect(commands).toEqual([`ufw delete ${rule}`, expect.stringMatching(/^ufw prepend allow /)])
  expect(warning).toContain(rule)
  expect(note).toContain(`ufw prepend ${rule} comment why`)
})

it('moves the user’s allow rule in front of a broader deny rule, without tagging it', () => {
  const rule = 'allow from 10.0.0.11 to any port 4789 proto udp'
  const { commands, warning } = getFix(`deny 4789/udp\nufw ${rule} comment 'a; $(b)'`)
  expect(commands).toEqual([`ufw delete ${rule}`, `ufw prepend ${rule} comment 'a; $(b)'`])
  expect(warning).toBeUndefined()
})

it.each([
  'deny 4789/udp',
  'allow from 10.0.0.11 to any port 4789 proto udp\nufw deny 4789/udp',
  'deny from 10.0.0.110 to any port 4789 proto udp',
  'deny from 10.0.0.11 to any port 4789,7946 proto udp',
  'deny in on eth0 from 10.0.0.11 to any port 4789 proto udp',
])('keeps the ufw rule “%s”', (rule) => {
  expect(getFix(rule).commands).toEqual([expect.stringMatching(/^ufw prepend allow /)])
})
