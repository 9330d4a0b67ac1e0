// Tests the routes between nodes. A failed route is tested again. Comparing the firewall's packet counters
// before and after that second test reveals the rule that drops the packets.
import {
  explainLosses,
  type PacketLossCause,
  type RouteEndpoint,
  type FailedRoute,
} from './explainPacketLoss.ts'
import { readRules } from '../../firewall/index.ts'
import type { StartedProbers } from './startProbers.ts'
import { probeRoutes, type ProbeResult, type NetworkRoute } from './probeRoutes.ts'

/**
 * The maximum number of nodes whose firewall rules are read. Receiving nodes are read first, because their
 * firewalls are the most likely cause of lost packets.
 */
const MAX_FIREWALLS_READ = 12

export interface RouteDiagnosis<R> {
  readonly results: ReadonlyMap<R, ProbeResult>
  /** The likely cause of each broken route. Working routes have no entry. */
  readonly causes: ReadonlyMap<R, PacketLossCause>
}

/** Failures are reported in the result. This function throws only if `signal` aborts. */
export async function diagnoseRoutes<R extends NetworkRoute>(
  { probers, hosts }: StartedProbers,
  routes: readonly R[],
  options: {
    readonly endpoints: readonly RouteEndpoint[]
    readonly packetCount: (route: R) => number
    readonly isBroken: (results: ProbeResult) => boolean
    readonly maxFirewalls?: number
  },
  signal: AbortSignal,
): Promise<RouteDiagnosis<R>> {
  const results = await probeRoutes(probers, routes, options.packetCount, signal)
  const isBroken = (route: R): boolean => {
    const result = results.get(route)
    return result !== undefined && options.isBroken(result)
  }
  const brokenRoutes = routes.filter(isBroken)
  if (brokenRoutes.length === 0) return { results, causes: new Map() }
  const endpoints = new Map(options.endpoints.map((endpoint) => [endpoint.id, endpoint]))
  const suspectNodeIds = [
    ...new Set([...brokenRoutes.map(({ to }) => to), ...brokenRoutes.map(({ from }) => from)]),
  ].slice(0, options.maxFirewalls ?? MAX_FIREWALLS_READ)
  const readAllRules = () =>
    Promise.all(
      suspectNodeIds.map(async (id) => {
        const host = hosts.get(id)
        return host === undefined ? null : readRules(host, endpoints.get(id)?.address ?? '', signal)
      }),
    )
  const before = await readAllRules()
  for (const [route, result] of await probeRoutes(probers, brokenRoutes, options.packetCount, signal, true))
    results.set(route, result)
  const after = await readAllRules()
  const rules = new Map(
    suspectNodeIds.map((id, index) => {
      const [oldRules, newRules] = [before[index] ?? null, after[index] ?? null]
      return [id, oldRules === null || newRules === null ? null : { before: oldRules, after: newRules }]
    }),
  )
  const keyOf = (from: string, to: string, { port, proto }: NetworkRoute): string =>
    `${from} ${to} ${port}/${proto}`
  const openRouteKeys = new Set(
    [...results].flatMap(([route, { state }]) =>
      state === 'open' ? [keyOf(route.from, route.to, route)] : [],
    ),
  )
  const stillBroken = brokenRoutes
    .filter(isBroken)
    .flatMap((route): (FailedRoute & { readonly way: R })[] => {
      const [from, to] = [endpoints.get(route.from), endpoints.get(route.to)]
      const result = results.get(route)
      if (from === undefined || to === undefined || result === undefined) return []
      const { proto, port } = route
      const reverseWorks = openRouteKeys.has(keyOf(route.to, route.from, route))
      return [
        {
          way: route,
          from,
          to,
          proto,
          port,
          sent: result.sent,
          isRefused: result.state !== 'lost',
          reverseWorks,
        },
      ]
    })
  const causes = explainLosses(stillBroken, rules)
  return {
    results,
    causes: new Map(
      stillBroken.flatMap(({ way: route }, index) => (causes[index] ? [[route, causes[index]]] : [])),
    ),
  }
}
