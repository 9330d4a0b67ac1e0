import { expect, it } from 'vitest'
import { splitSections } from './readRules.ts'
import { listTaggedRules } from './taggedRules.ts'

it('lists the tagged rules of each firewall, and none of the user’s rules', () => {
  const sections = splitSections(`=== ufwRules
ufw allow out to 10.0.0.1 proto esp comment 'swarmdeck-node'
ufw allow from fd00::2 to any port 2377,7946 proto tcp comment 'swarmdeck-node'
ufw allow from 10.0.0.9 to any port 2377 proto tcp
ufw allow from 10.0.0.9 to any port 22 proto tcp comment 'swarmdeck'
ufw allow from 10.0.0.9 to any app $(id) comment 'swarmdeck-node'
=== firewalldZones
public (default, active)
  rich rules:
\trule priority="-2377" family="ipv4" source address="10.0.0.3" protocol value="esp" accept
\trule priority="-100" family="ipv4" source address="10.0.0.9" protocol value="esp" accept
=== iptables
*filter
[0:0] -A INPUT -s 10.0.0.4/32 -p esp -m comment --comment swarmdeck-node -j ACCEPT
[0:0] -A INPUT -s 10.0.0.9/32 -p esp -m comment --comment swarmdeck-nodes -j ACCEPT
[0:0] -A INPUT -s 10.0.0.9/32 -i a;id -m comment --comment swarmdeck-node -j ACCEPT
=== nft
table inet guard { # handle 1
  chain input { # handle 1
    ip saddr 10.0.0.5 tcp dport 2377 accept comment "swarmdeck-node" # handle 7
    ip saddr 10.0.0.9 tcp dport 2377 accept # handle 8
    ip saddr 10.0.0.9 tcp dport 2377 accept comment "mine" # handle 9
`)
  const rules = listTaggedRules({ sections })
  expect(rules.map(({ peer }) => peer)).toEqual(['10.0.0.1', 'fd00::2', '10.0.0.3', '10.0.0.4', '10.0.0.5'])
  expect(rules[2]?.deleteCommand).toMatch(/^firewall-cmd --permanent --zone=public --remove-rich-rule=/)
  expect(rules[4]?.deleteCommand).toBe('nft delete rule inet guard input handle 7')
})
