// Tests connectivity probes on five real hosts. Each test blocks a port with a different kind of firewall.
// The probes must identify the firewall rule, and the suggested fix must open the port.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ReachProbe, Remedy } from '#shared/model/setup/setup.ts'
import { LabProbes } from '#testing/lab/labProbes.ts'
import { revokeServers } from '../../../src/main/features/firewall/revokeServers.ts'

const nodes = ['node1', 'node2', 'node3', 'node4', 'node5']
const notOpen = (all: readonly ReachProbe[]): ReachProbe[] => all.filter(({ state }) => state !== 'open')
const describeBlocked = (all: readonly ReachProbe[]): string[] =>
  notOpen(all).map(({ from, to, label, state }) => `${from} ${to} ${label} ${state}`)

describe.skipIf(!canStartLab)('connectivity probes, on the lab', () => {
  let lab: FreshLab
  let probes: LabProbes
  beforeAll(async () => {
    lab = await freshLab({ hosts: 5 })
  })
  afterAll(() => lab.down())
  afterEach(() => probes.close())
  const machines = (): ReturnType<LabProbes['machine']>[] => {
    probes = new LabProbes(lab)
    return nodes.map((node) => probes.machine(node))
  }
  const probeAll = async (all: ReturnType<LabProbes['machine']>[]): Promise<ReachProbe[]> =>
    probes.testPorts(await Promise.all(all))
  const runAll = async (remedies: readonly Remedy[]): Promise<void> => {
    const unique = new Map(remedies.map((remedy) => [remedy.id, remedy]))
    for (const remedy of unique.values()) await probes.run(remedy)
  }
  const revoke = async (node: string, peer: string): Promise<void> => {
    const remaining = [
      { id: node, hostname: node, state: 'ready', address: lab.address(node), manager: null } as const,
    ]
    const result = await revokeServers([lab.address(peer)], remaining, async () => probes.host(node))
    expect(result).toEqual({ failures: [], warning: '' })
  }
  const listening = (node: string): Promise<string> =>
    lab.exec(node, 'sh', '-c', 'ss -Hlntu | grep -E ":(2377|7946|4789) " || true')
  const tempFiles = (node: string): Promise<string> => lab.exec(node, 'ls', '-A', '/tmp')

  it('find every port open and leave nothing behind', async () => {
    const all = await probeAll(machines())
    expect(all).toHaveLength(20 * 3 + 4)
    expect(describeBlocked(all)).toEqual([])
    expect(all.every(({ arrived }) => arrived > 0)).toBe(true)
    for (const node of nodes) {
      expect(await tempFiles(node)).toBe('')
      expect(await listening(node)).toBe('')
    }
  })

  it('name a private address that has no route, and advise a VPN', async () => {
    const route = (verb: string) =>
      lab.exec('node2', 'ip', 'route', verb, 'unreachable', lab.address('node1'))
    await route('add')
    const all = await probeAll(machines())
    await route('del')
    const reasons = all
      .filter(({ from, to }) => from === 'node2' && to === 'node1')
      .map(({ reason }) => reason)
    expect(reasons).toEqual(Array(4).fill(expect.stringMatching(`${lab.address('node1')}.*VPN`)))
    // UDP still arrives in the other direction.
    expect(all.filter(({ reason }) => /VPN|refused/.test(reason))).toHaveLength(4)
  })

  it('find and fix iptables rules on the sending or receiving host', async () => {
    const drop = ['-p', 'udp', '-s', lab.address('node3'), '--dport', '4789', '-j', 'DROP']
    await lab.exec('node5', 'iptables', '-I', 'INPUT', ...drop)
    await lab.exec('node2', 'iptables', '-A', 'INPUT', '-p', 'tcp', '--dport', '7946', '-j', 'REJECT')
    await lab.exec(
      'node4',
      'iptables',
      '-A',
      'OUTPUT',
      '-p',
      'udp',
      '--dport',
      '7946',
      '-d',
      lab.address('node1'),
      '-j',
      'DROP',
    )
    const all = await probeAll(machines())
    expect(new Set(describeBlocked(all))).toEqual(
      new Set([
        'node3 node5 4789/udp blocked',
        'node4 node1 7946/udp blocked',
        ...['node1', 'node3', 'node4', 'node5'].map((node) => `${node} node2 7946/tcp blocked`),
      ]),
    )
    const inbound = notOpen(all).find(({ label }) => label === '4789/udp')
    expect(inbound?.rule).toBe(`-A INPUT -s ${lab.address('node3')}/32 -p udp -m udp --dport 4789 -j DROP`)
    expect(inbound?.reason).toMatch(/iptables.*node5/)
    const outbound = notOpen(all).find(({ label }) => label === '7946/udp')
    expect(outbound?.remedies[0]).toMatchObject({ machineId: 'node4' })

    await runAll(notOpen(all).flatMap(({ remedies }) => remedies))
    await probes.close()
    expect(describeBlocked(await probeAll(machines()))).toEqual([])
    await lab.exec('node2', 'sh', '-c', 'mkdir -p /etc/iptables; iptables-save >/etc/iptables/rules.v4')
    await revoke('node2', 'node3')
    for (const command of ['iptables-save', 'cat /etc/iptables/rules.v4']) {
      const rules = await lab.exec('node2', 'sh', '-c', command)
      expect(nodes.filter((node) => rules.includes(lab.address(node)))).toEqual(['node1', 'node4', 'node5'])
    }
    for (const node of ['node2', 'node4', 'node5'])
      for (const chain of ['INPUT', 'OUTPUT']) await lab.exec(node, 'iptables', '-F', chain)
  })

  it('open all ports at once in a default-deny nftables firewall', async () => {
    const rules = `table inet guard {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state established,related accept
    iif lo accept
    tcp dport 22 accept
  }
}`
    await lab.exec('node5', 'sh', '-c', `echo '${rules}' | nft -f -`)
    const all = await probeAll(machines())
    expect(notOpen(all).every(({ to, state }) => to === 'node5' && state === 'blocked')).toBe(true)
    expect(notOpen(all)).toHaveLength(4 * 3)
    expect(notOpen(all)[0]?.rule).toContain('policy drop')
    await probes.run(notOpen(all)[0]?.remedies[0])
    await probes.close()
    expect(describeBlocked(await probeAll(machines()))).toEqual([])
    await revoke('node5', 'node3')
    const rest = await lab.exec('node5', 'nft', 'list', 'table', 'inet', 'guard')
    expect(nodes.filter((node) => rest.includes(lab.address(node)))).toEqual(['node1', 'node2', 'node4'])
    await lab.exec('node5', 'nft', 'delete', 'table', 'inet', 'guard')
  })

  it('name the process that holds a port', async () => {
    await lab.exec(
      'node4',
      'sh',
      '-c',
      'setsid busybox httpd -f -p 7946 -h /tmp >/dev/null 2>&1 </dev/null & sleep 0.5',
    )
    const all = await probeAll(machines())
    expect(new Set(describeBlocked(all))).toEqual(
      new Set(['node1', 'node2', 'node3', 'node5'].map((node) => `${node} node4 7946/tcp blocked`)),
    )
    expect(notOpen(all)[0]?.reason).toMatch(/busybox.*7946/)
    await lab.exec('node4', 'pkill', '-f', 'httpd -f -p 7946')
  })

  it('work without Python', async () => {
    await lab.exec('node4', 'sh', '-c', 'chmod a-x /usr/bin/python3*')
    const all = await probeAll(machines())
    await lab.exec('node4', 'sh', '-c', 'chmod a+x /usr/bin/python3*')
    expect(describeBlocked(all)).toEqual([])
  })

  it('use Docker’s own listeners on swarm members', async () => {
    await lab.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', lab.address('node1'))
    await lab.exec(
      'node1',
      'iptables',
      '-A',
      'INPUT',
      '-p',
      'udp',
      '-s',
      lab.address('node5'),
      '--dport',
      '4789',
      '-j',
      'DROP',
    )
    probes = new LabProbes(lab)
    const joining = [
      probes.machine('node1', { member: true }),
      probes.machine('node2'),
      probes.machine('node5'),
    ]
    const all = await probeAll(joining)
    expect(describeBlocked(all)).toEqual(['node5 node1 4789/udp blocked'])
    expect(notOpen(all)[0]?.remedies[0]).toMatchObject({
      machineId: 'node1',
      label: 'Open the swarm ports on node1',
    })
    await lab.exec('node1', 'iptables', '-F', 'INPUT')
    await lab.exec('node1', 'docker', 'swarm', 'leave', '--force')
  })

  it('report an unreachable host as unknown and test the others', async () => {
    const ready = await Promise.all(machines())
    await lab.lab('cut', 'node3')
    const all = await probes.testPorts(ready)
    await lab.lab('heal', 'node3')
    expect(notOpen(all).every(({ from, to }) => from === 'node3' || to === 'node3')).toBe(true)
    expect(notOpen(all)).toHaveLength(4 * 6 + 1)
    expect(notOpen(all).every(({ state }) => state === 'unknown')).toBe(true)
  })
})
