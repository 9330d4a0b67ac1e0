// Tests connectivity between servers before they form or join a swarm. No listener is started; the receiver's
// kernel counters show whether a packet or connection arrived.
import { isLanAddress } from '#shared/network/addresses.ts'
import type { ReachPort, ReachProbe, Remedy } from '#shared/model/setup/machineCheck.ts'
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import type { Host } from '#core/hosts/host.ts'
import type { PacketLossCause } from './explainPacketLoss.ts'
import { diagnoseRoutes } from './diagnoseRoutes.ts'
import { restrictionChain, buildServerFix, swarmPorts } from '../../firewall/index.ts'
import { startProbers } from './startProbers.ts'
import { readPortOwners } from './findProcessesOnPorts.ts'
import type { ProbeResult, NetworkRoute } from './probeRoutes.ts'

export interface ProbeServer {
  readonly id: string
  readonly name: string
  readonly host: Host
  readonly facts: MachineFacts
  /** The address that the other servers will use. */
  readonly address: string
  readonly manager: boolean
  /**
   * True if the server is in a swarm or is joining one. In both cases, Docker is already using the swarm
   * ports.
   */
  readonly member: boolean
}

interface ServerRoute extends NetworkRoute {
  readonly name: ReachPort
  readonly source: ProbeServer
  readonly target: ProbeServer
}

/**
 * Returns how many test packets to send. The gossip port of a swarm member gets fewer, because Docker treats
 * each test packet as invalid and logs it.
 */
const packetCountOf = (route: ServerRoute): number =>
  route.target.member && route.name === 'gossipUdp' ? 6 : 20

/** Reports each result, including failures, through `onProbe`. Throws only if `signal` aborts. */
export async function probeServers(
  servers: readonly ProbeServer[],
  options: { readonly dataPathPort: number },
  onProbe: (probe: ReachProbe) => void,
  signal: AbortSignal,
): Promise<void> {
  const allRoutes = planRoutes(servers, options.dataPathPort)
  for (const route of allRoutes) onProbe({ ...emptyProbe(route), state: 'probing' })
  const controller = new AbortController()
  const stopSignal = AbortSignal.any([signal, controller.signal])
  try {
    const byId = new Map(servers.map((server) => [server.id, server]))
    const started = await startProbers(
      [...byId.keys()],
      async (id) => {
        const server = byId.get(id)
        if (server === undefined) throw new Error(`there is no machine ${id}`)
        return server.host
      },
      stopSignal,
    )
    const portOwners = new Map(
      await Promise.all(
        servers
          .filter(({ id, member }) => !member && started.probers.has(id))
          .map(
            async ({ id, host, facts }) =>
              [id, await readPortOwners(host, facts.root !== 'none', stopSignal)] as const,
          ),
      ),
    )
    const getPortOwner = ({ to, port, proto }: ServerRoute): string =>
      portOwners.get(to)?.get(`${port}/${proto}`) ?? ''
    const routes = allRoutes.filter((route) => {
      const reason = [route.source, route.target].flatMap(({ id, name }) => {
        const failure = started.failed.get(id)
        return failure === undefined ? [] : [`${name} could not be tested: ${failure}`]
      })[0]
      const holder = getPortOwner(route)
      if (reason !== undefined) onProbe({ ...emptyProbe(route), reason })
      else if (holder !== '') onProbe({ ...emptyProbe(route), ...toPortConflict(route, holder) })
      return reason === undefined && holder === ''
    })
    const { results, causes } = await diagnoseRoutes(
      started,
      routes,
      {
        endpoints: servers,
        maxFirewalls: servers.length,
        packetCount: packetCountOf,
        isBroken: ({ state }) => state === 'lost' || state === 'refused',
      },
      stopSignal,
    )
    const blocked = Map.groupBy(
      [...causes].flatMap(([route, cause]) => (isAllowedBySetup(route, cause) ? [] : (cause.blocked ?? []))),
      ({ at }) => at.id,
    )
    const swarm = { members: servers, dataPathPort: options.dataPathPort }
    const fixes = servers.flatMap(
      (server) => buildServerFix(server, blocked.get(server.id) ?? [], swarm) ?? [],
    )
    for (const pair of Map.groupBy(routes, ({ from, to }) => `${from} ${to}`).values()) {
      const isCutOff = pair.every((route) => causes.get(route)?.blocked === null)
      for (const route of pair)
        onProbe({
          ...emptyProbe(route),
          ...toProbeOutcome(route, results.get(route), causes.get(route), fixes),
          ...(isCutOff && isLanAddress(route.address) && { reason: describeUnusableAddress(route) }),
        })
    }
  } finally {
    controller.abort(new Error('The test has ended.'))
  }
}

/**
 * Lists a route for every pair of servers and every port. Port 2377 is tested only on managers. The routes
 * are ordered in rounds, so that the servers can test in parallel. With three servers, the first round is A
 * to B, B to C and C to A, and the second is A to C, B to A and C to B.
 */
function planRoutes(servers: readonly ProbeServer[], dataPathPort: number): ServerRoute[] {
  return servers.slice(1).flatMap((_, index) =>
    servers.flatMap((source, position) => {
      const target = servers[(position + index + 1) % servers.length]
      if (target === undefined) return []
      return swarmPorts(dataPathPort)
        .filter(({ name }) => name !== 'manage' || target.manager)
        .map((port): ServerRoute => ({
          ...port,
          source,
          target,
          from: source.id,
          to: target.id,
          address: target.address,
        }))
    }),
  )
}

const emptyProbe = ({ from, to, name, port, proto }: ServerRoute): ReachProbe => ({
  from,
  to,
  port: name,
  label: `${port}/${proto}`,
  state: 'unknown',
  sent: 0,
  arrived: 0,
  latencyMs: null,
  reason: '',
  rule: '',
  holder: '',
  remedies: [],
})

const toPortConflict = ({ target, port, proto }: ServerRoute, holder: string): Partial<ReachProbe> => ({
  state: 'blocked',
  holder,
  reason: `${holder} on ${target.name} is already using ${port}/${proto}, which Swarm needs. Stop that process or move it to another port.`,
})

/** From the servers, separate NATs and a firewall that blocks everything look the same. */
const describeUnusableAddress = ({ source, target }: ServerRoute): string =>
  `${source.name} cannot reach ${target.name} at its private address, ${target.address}, on any swarm port. To join servers behind separate NATs, connect them with a VPN first. If they share a network, check their firewalls and cloud security groups.`

/** Whether only Swarmdeck's port restriction blocks the route. Setup allows the sender before it joins. */
const isAllowedBySetup = ({ target }: ServerRoute, cause: PacketLossCause | undefined): boolean =>
  target.facts.hasPortRules === true && cause?.place.includes(restrictionChain) === true

function toProbeOutcome(
  route: ServerRoute,
  result: ProbeResult | undefined,
  cause: PacketLossCause | undefined,
  fixes: readonly Remedy[],
): Partial<ReachProbe> {
  const { source, target } = route
  const { state = 'unable', sent = 0, arrived = 0, latencyMs = null } = result ?? {}
  if (state === 'open' || state === 'closed' || isAllowedBySetup(route, cause))
    return { state: 'open', sent, arrived: Math.max(1, arrived), latencyMs }
  if (state === 'unable') return { reason: `${source.name} needs bash or Python 3 to send test packets.` }
  if (state === 'unclear')
    return {
      sent,
      reason: `Swarmdeck cannot tell whether the test packets arrived, because ${target.name} receives too much other traffic.`,
    }
  return {
    state: 'blocked',
    sent,
    reason: cause?.reason ?? '',
    rule: cause?.rule ?? '',
    remedies: fixes.filter(({ machineId }) => machineId === cause?.blocked?.at.id),
  }
}
