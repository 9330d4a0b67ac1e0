// Tests whether ESP, the protocol of encrypted overlay networks, gets from one node to another. Needs root.
// Packets alone cannot show this: ESP has no ports, so after a node has sent one packet to a peer, its firewall
// accepts all ESP from that peer as replies for ten minutes. The receiver's rules are therefore evaluated first.
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { diagnoseRoutes, type RouteDiagnosis } from './diagnoseRoutes.ts'
import { explainBlockedRoutes, type RouteEndpoint } from './explainPacketLoss.ts'
import {
  type GetNodeHost,
  findBlockingLocations,
  type BlockedRoute,
  readRules,
  espTraffic,
} from '../../firewall/index.ts'
import type { NetworkRoute, ProbeResult } from './probeRoutes.ts'
import { startProbers } from './startProbers.ts'

/** Only a few packets are sent, because the receiver's kernel may write an audit record for each. */
const PACKET_COUNT = 6
const MAX_CONCURRENT_READS = 16
const blockedResult: ProbeResult = { state: 'lost', sent: 0, arrived: 0, latencyMs: null }

/** Throws only if `signal` aborts. */
export async function diagnoseEsp<R extends NetworkRoute>(
  routes: readonly R[],
  endpoints: readonly RouteEndpoint[],
  getHost: GetNodeHost,
  signal: AbortSignal,
): Promise<RouteDiagnosis<R>> {
  const controller = new AbortController()
  const stopSignal = AbortSignal.any([signal, controller.signal])
  try {
    const ids = [...new Set(routes.flatMap(({ from, to }) => [from, to]))]
    const started = await startProbers(ids, getHost, stopSignal, 'esp')
    const addresses = new Map(endpoints.map(({ id, address }) => [id, address]))
    const blocked = new Map<R, BlockedRoute>()
    await forEachConcurrent(endpoints, MAX_CONCURRENT_READS, async (at) => {
      const host = started.hosts.get(at.id)
      const rules = host === undefined ? null : await readRules(host, at.address, signal)
      if (rules === null) return
      for (const route of routes.filter(({ to }) => to === at.id)) {
        const traffic = { ...espTraffic, peer: addresses.get(route.from) ?? '' }
        const [place] = findBlockingLocations(rules, traffic)
        if (place === undefined) continue
        const drop = { rule: '', place, isConfirmed: true }
        blocked.set(route, { ...traffic, at, direction: 'in', drop, rules })
      }
    })
    const { results, causes } = await diagnoseRoutes(
      started,
      routes.filter((route) => !blocked.has(route)),
      { endpoints, packetCount: () => PACKET_COUNT, isBroken: ({ state }) => state === 'lost' },
      stopSignal,
    )
    return {
      results: new Map([...results, ...[...blocked.keys()].map((route) => [route, blockedResult] as const)]),
      causes: new Map([...causes, ...explainBlockedRoutes(blocked)]),
    }
  } finally {
    controller.abort(new Error('The network test has ended.'))
  }
}
