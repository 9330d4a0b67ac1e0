import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'

const recorded = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../../../testing/data/firewalls', `${name}.txt`), 'utf8')
const ufw = (rule = '-j LOG') =>
  `=== ufw\nStatus: active\n${recorded('ufw').replace('[0:0] -A ufw-user-input', `[0:0] -A ufw-user-input ${rule}\n$&`)}`

const defaults = {
  firewall: ufw(),
  relayed: '',
  isDeployed: false,
  isConversion: false,
  hostPorts: new Array<number>(),
  hasNeighbor: true,
  /** The node and port of another stack's task. */
  other: { nodeId: 'n2', mode: 'host' as 'host' | 'ingress' },
}

async function check(changes: Partial<typeof defaults>) {
  const given = { ...defaults, ...changes }
  const fake = await fakeEngine(
    bodiesByPath({
      '/networks/docker_gwbridge': {
        IPAM: { Config: [{ Subnet: '172.18.0.0/16' }] },
        Containers: { 'ingress-sbox': {}, ...(given.hasNeighbor && { abc: {} }) },
      },
    }),
  )
  onTestFinished(() => fake.close())
  const stdout = `=== own\n2: eth0 inet 192.168.1.2/24\n${given.firewall}`
  const host = fakeHost({ engine: fake.engine, run: () => ({ stdout }) })
  const after = {
    Labels: { 'swarmdeck.relay.ports': given.relayed },
    TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Placement: { Constraints: ['node.id==n1'] } },
    EndpointSpec: {
      Ports: given.hostPorts.map((port) => ({ PublishedPort: port, TargetPort: 80, PublishMode: 'host' })),
    },
  }
  const live = given.isDeployed ? { id: 'web', before: after } : { id: null, before: null }
  const ports = [{ published: 9000, target: 80, protocol: 'tcp', mode: given.other.mode }] as const
  const { problems, existingProblems } = await checkProposal(
    {
      services: [{ ...live, name: 'web', after, restarts: false, lookup: null }],
      replacedProject: given.isConversion ? { nodeId: 'n1', name: 'home' } : undefined,
    },
    {
      state: sampleState({
        nodes: [sampleNode({ id: 'n1', hostname: 'node1' })],
        services: [sampleService({ id: 'other', name: 'other', ports: [...ports] })],
        tasks: [sampleTask({ serviceId: 'other', nodeId: given.other.nodeId, phase: 'running' })],
      }),
      nodeHost: async () => host,
    },
  )
  return [...problems, ...existingProblems].map(
    ({ code, harm, hint }) => `${harm?.kind ?? code}: ${/(?<=“).*(?=”)/.exec(hint)?.[0] ?? ''}`,
  )
}

const relayed = '192.168.1.2:8096:web:80'
const conversion = { isConversion: true, hostPorts: [8394] }
const allow = (route: string) => `outage: ufw prepend allow proto tcp from ${route} comment swarmdeck-port`
const NEIGHBORS = '172.18.0.0/16 to any port'
const OUTSIDE = allow('0.0.0.0/0 to 192.168.1.2 port 8096')

it.each<[string, Partial<typeof defaults>, string[]]>([
  ['a new relayed port', { relayed }, [OUTSIDE]],
  [
    'a relayed port if only another port is open',
    { relayed, firewall: ufw('-s 10.9.0.5/32 -p tcp --dport 80 -j ACCEPT') },
    [OUTSIDE],
  ],
  ['a converted port', conversion, [allow(`${NEIGHBORS} 8394`)]],
  ['a converted, relayed port', { relayed, isConversion: true }, [OUTSIDE, allow(`${NEIGHBORS} 8096`)]],
  [
    'a converted client of another stack',
    { isConversion: true, other: { nodeId: 'n1', mode: 'host' } },
    [allow(`${NEIGHBORS} 9000`)],
  ],
  [
    'iptables',
    { relayed, firewall: '=== iptables\n*filter\n:INPUT DROP [0:0]\n=== end\n' },
    [
      'outage: iptables -I INPUT 1 -p tcp --dport 8096 -s 0.0.0.0/0 -d 192.168.1.2 -m comment --comment swarmdeck-port -j ACCEPT',
    ],
  ],
  [
    'nftables',
    { relayed, firewall: recorded('nftables') },
    [expect.stringContaining('ip saddr 0.0.0.0/0 ip daddr 192.168.1.2 tcp dport 8096 accept')],
  ],
  [
    'firewalld',
    { relayed, firewall: `=== firewalld\npublic\n1.3\n${recorded('firewalld')}` },
    [
      expect.stringContaining(
        'source address="0.0.0.0/0" destination address="192.168.1.2" port port="8096"',
      ),
    ],
  ],
])('refuses with the command for %s', async (_, changes, expected) => {
  expect(await check(changes)).toEqual(expected)
})

it.each<[string, Partial<typeof defaults>]>([
  ['the firewall is off', { ...conversion, relayed, firewall: recorded('none') }],
  ['the relay is on loopback', { isConversion: true, relayed: '127.0.0.1:8096:web:80,[::1]:8096:web:80' }],
  ['the relay already has the port', { relayed, isDeployed: true }],
  ['the port is open', { relayed, firewall: ufw('-p tcp --dport 8096 -j ACCEPT') }],
  ['the LAN is allowed', { relayed, firewall: ufw('-s 192.168.1.0/24 -j ACCEPT') }],
  ['the interface is allowed', { relayed, firewall: ufw('-i eth0 -j ACCEPT') }],
  ['one client may use the port', { relayed, firewall: ufw('-s 10.9.0.5/32 -p tcp --dport 8096 -j ACCEPT') }],
  ['the tasks’ bridge is allowed', { ...conversion, firewall: ufw('-i docker_gwbridge -j ACCEPT') }],
  ['Docker’s subnets are allowed', { ...conversion, firewall: ufw('-s 172.16.0.0/12 -j ACCEPT') }],
  [
    'an older Engine never forwarded between bridges',
    { ...conversion, firewall: ufw().replace('*nat', '*nat\n[0:0] -A DOCKER -i docker_gwbridge -j RETURN') },
  ],
  ['the node runs no task', { ...conversion, hasNeighbor: false }],
  ['the other stack uses the routing mesh', { isConversion: true, other: { nodeId: 'n1', mode: 'ingress' } }],
  ['the other stack is on another node', { isConversion: true }],
  ['a host port is not from a conversion', { hostPorts: [8394] }],
])('reports nothing if %s', async (_, changes) => {
  expect(await check(changes)).toEqual([])
})

it.each([{ relayed }, conversion])('only warns if the firewall is unreadable, for %j', async (changes) => {
  expect(await check({ ...changes, firewall: '' })).toEqual(['plan.firewallUnchecked: '])
})

it('lists at most 15 ports in a rule, which is the limit of ufw', async () => {
  const hostPorts = Array.from({ length: 16 }, (_, index) => 8000 + index)
  expect((await check({ isConversion: true, hostPorts }))[0]).toMatch(/,8014 comment .* && ufw .* port 8015 /)
})
