// Simulates the network test in demo mode. No packets are sent. Instead, the simulated Docker engine reports
// which pairs of nodes should appear blocked.
import { z } from 'zod'
import type { BrokenRoute, NetworkTest } from '#shared/model/setup/networkTest.ts'
import type { Host } from '#core/hosts/host.ts'
import { explainLosses } from './explainPacketLoss.ts'
import { parseRules, swarmPorts } from '../../firewall/index.ts'
import type { NetworkTestOptions } from './runNetworkTest.ts'

const blockedRoutesSchema = z.array(z.object({ from: z.string(), to: z.string() }))

export async function runDemoNetworkTest(
  { nodes, dataPathPort }: Pick<NetworkTestOptions, 'nodes' | 'dataPathPort'>,
  { simulated }: Pick<Host, 'simulated'>,
  signal: AbortSignal,
): Promise<NetworkTest> {
  const blocked = blockedRoutesSchema.parse(await simulated?.('network', signal))
  const isBlocked = (from: string, to: string): boolean =>
    blocked.some((route) => route.from === from && route.to === to)
  const pairs = nodes.flatMap((from, row) =>
    nodes.map((to, column) => ({ from, to, isSame: row === column })),
  )
  const encodeMatrix = (encode: (pair: (typeof pairs)[number]) => string): string =>
    pairs.map((pair) => (pair.isSame ? '-' : encode(pair))).join('')
  const now = Date.now()
  const broken = blocked.flatMap((route): BrokenRoute[] => {
    const [from, to] = [route.from, route.to].map((id) => nodes.find((node) => node.id === id))
    if (from === undefined || to === undefined) return []
    const rule = `-A INPUT -s ${from.address}/32 -p udp -m udp --dport ${dataPathPort} -j DROP`
    const [before, after] = [0, 50].map((packets) =>
      parseRules(`=== os\ndebian|12||\n=== iptables\n*filter\n[${packets}:0] ${rule}\n=== end\n`),
    )
    if (!before || !after) return []
    const lost = {
      from,
      to,
      proto: 'udp',
      port: dataPathPort,
      sent: 50,
      isRefused: false,
      reverseWorks: true,
    } as const
    return explainLosses([lost], new Map([[to.id, { before, after }]])).map(
      ({ reason, place, remedies }) => ({
        ...route,
        port: 'data',
        label: `${dataPathPort}/udp`,
        state: 'blocked',
        sent: 50,
        arrived: 0,
        latencyMs: null,
        holder: '',
        reason,
        rule,
        place,
        remedies: [...remedies],
        tests: 4,
        since: new Date(now - 32 * 60_000).toISOString(),
      }),
    )
  })
  return {
    at: new Date(now).toISOString(),
    tookMs: 2400,
    probes: swarmPorts(dataPathPort).length * pairs.filter(({ isSame }) => !isSame).length,
    nodes: nodes.map(({ id, name, address, manager }) => ({ id, name, address, manager, untested: '' })),
    ways: {
      manage: encodeMatrix(({ to }) => (to.manager ? 'o' : '-')),
      gossipTcp: encodeMatrix(() => 'o'),
      gossipUdp: encodeMatrix(() => 'o'),
      data: encodeMatrix(({ from, to }) => (isBlocked(from.id, to.id) ? 'x' : 'o')),
    },
    // Derive the fake latency from the index, so that a pair of nodes always shows the same value.
    latencies: pairs.map(({ isSame }, index) => (isSame ? null : 0.4 + ((index * 7) % 9) / 10)),
    broken,
  }
}
