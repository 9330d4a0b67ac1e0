import { expect, it } from 'vitest'
import { explainLosses, type FailedRoute } from './explainPacketLoss.ts'
import { parseRules } from '../../firewall/readRules.ts'
import { parsePortOwners } from './findProcessesOnPorts.ts'

const node = (number: number) => ({ id: `n${number}`, name: `node${number}`, address: `10.0.0.${number}` })
const lost = (port: number, proto: 'tcp' | 'udp', from = 1): FailedRoute => ({
  from: node(from),
  to: node(9),
  proto,
  port,
  sent: 20,
  isRefused: false,
  reverseWorks: true,
})
const rulesWith = (packets: number) =>
  parseRules(
    `=== os\nubuntu|24.04||debian\n=== own\n2: eth0 inet 10.0.0.9/24 scope global\n=== iptables\n*filter\n:INPUT DROP [${packets}:0]\n=== end\n`,
  )
const [before, after] = [rulesWith(0), rulesWith(99)]
const snapshots = before && after ? { before, after } : null

it('offers to open the port to each blocked node, never to their subnet', () => {
  const routes = [1, 2, 3, 4, 5].flatMap((from) => [lost(7946, 'tcp', from), lost(4789, 'udp', from)])
  const [cause] = explainLosses(routes, new Map([['n9', snapshots]]))
  expect(cause).toMatchObject({
    reason:
      'A firewall rule (iptables) on node9 drops TCP 7946. node9 (10.0.0.9) did not respond to node1. Traffic in the opposite direction gets through.',
    rule: '-P INPUT DROP',
    place: 'node9, table filter, chain INPUT',
    remedies: [
      {
        label: 'Open 7946/tcp on node9',
        commands: [1, 2, 3, 4, 5].map((from): unknown =>
          expect.stringContaining(`--dport 7946 -s 10.0.0.${from} `),
        ),
      },
    ],
  })
})

it('suggests other causes if no rule matches, and reports unreadable rules', () => {
  const reasonOf = (rules: typeof snapshots) =>
    explainLosses([lost(4789, 'udp')], new Map(['n1', 'n9'].map((id) => [id, rules])))[0]?.reason
  expect(reasonOf(before ? { before, after: before } : null)).toMatch(
    /^Neither node has a firewall rule that blocks UDP 4789\. A firewall between/,
  )
  expect(reasonOf(null)).toMatch(
    /^Swarmdeck needs root access to read the firewall rules on node9 and node1\./,
  )
})

it('names the process that uses a port, unless it is Docker', () => {
  const output = `tcp LISTEN 0 128 *:7946 *:* users:(("serf",pid=7,fd=3))
tcp LISTEN 0 128 *:2377 *:* users:(("dockerd",pid=9,fd=3))
udp 0 0 0.0.0.0:4789 0.0.0.0:* 812/flanneld`
  expect([...parsePortOwners(output)]).toEqual([
    ['7946/tcp', 'serf'],
    ['4789/udp', 'flanneld'],
  ])
})
