// Runs one network test: chooses the routes, probes them and explains the failures.
import { reachPort, type ReachPort } from '#shared/model/setup/machineCheck.ts'
import {
  getRouteState,
  type BrokenRoute,
  type NetworkNode,
  type NetworkTest,
} from '#shared/model/setup/networkTest.ts'
import type { Host } from '#core/hosts/host.ts'
import type { PacketLossCause } from './explainPacketLoss.ts'
import { confirmMove, refreshAdvertisedAddress } from './advertisedAddresses.ts'
import { diagnoseRoutes } from './diagnoseRoutes.ts'
import { diagnoseEsp } from './diagnoseEsp.ts'
import { espTraffic, swarmPorts, toTrafficLabel } from '../../firewall/index.ts'
import { startProbers } from './startProbers.ts'
import type { Prober } from './prober.ts'
import type { ProbeResult, NetworkRoute } from './probeRoutes.ts'

export interface NetworkTestOptions {
  readonly nodes: readonly Pick<NetworkNode, 'id' | 'name' | 'address' | 'manager'>[]
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly dataPathPort: number
  /** If true, ESP is tested along with the data path port. */
  readonly hasEncryptedNetwork?: boolean
  /**
   * If true, all ports are tested between all node pairs. If false, only `AUTOMATIC_PORTS` are tested, and
   * large swarms use a sample of the pairs.
   */
  readonly isFull: boolean
  /** The previous test result. Its broken routes are always retested. */
  readonly previous: NetworkTest | null
  /** The sequence number of this test. Large swarms use it to sample different pairs of nodes each time. */
  readonly round: number
}

const AUTOMATIC_PORTS: ReadonlySet<ReachPort> = new Set(['gossipTcp', 'data', 'esp'])
const MAX_PEERS_PER_NODE = 8
/** Only a few test packets go to the gossip port, because Docker logs each one as invalid. */
const GOSSIP_PACKET_COUNT = 6
/** If ESP could not be tested, it is rarely tried again, because sudo logs every refusal as an alert. */
const ESP_RETRY_ROUNDS = 36
/** Docker closes its ports during a restart, and repairing a node's overlay networks can take several restarts. */
const CLOSED_PORT_GRACE_MS = 3 * 60_000

type NamedRoute = NetworkRoute & { readonly name: ReachPort }

/** Nodes that cannot be tested are listed in the result. Throws only if `signal` aborts. */
export async function runNetworkTest(options: NetworkTestOptions, signal: AbortSignal): Promise<NetworkTest> {
  const startedAt = performance.now()
  const { previous } = options
  const controller = new AbortController()
  const stopSignal = AbortSignal.any([signal, controller.signal])
  try {
    const started = await startProbers(
      options.nodes.map(({ id }) => id),
      options.host,
      stopSignal,
    )
    const { probers, failed: untested } = started
    const isLarge = probers.size > MAX_PEERS_PER_NODE + 1
    const known = new Map(previous?.addresses?.map((each) => [each.nodeId, each]))
    const addresses = new Map(known)
    const nodes = await Promise.all(
      options.nodes.map(async (node) => {
        const tested = { ...node, host: started.hosts.get(node.id) }
        const current = await refreshAdvertisedAddress(tested, known.get(node.id), options.isFull, signal)
        if (current === null) addresses.delete(node.id)
        else addresses.set(node.id, current)
        return { ...node, address: current?.advertised ?? node.address }
      }),
    )
    const routes = planRoutes({ ...options, nodes }, probers)
    const ports = await diagnoseRoutes(
      started,
      routes.filter(({ proto }) => proto !== 'esp'),
      {
        endpoints: nodes,
        packetCount: ({ name }) => (name === 'gossipUdp' ? GOSSIP_PACKET_COUNT : isLarge ? 20 : 50),
        // A closed port also counts as broken, because Docker should be listening on it.
        isBroken: ({ state }) => state === 'lost' || state === 'refused' || state === 'closed',
      },
      stopSignal,
    )
    // Free the SSH sessions before the ESP test opens its own.
    controller.abort(new Error('The port test has ended.'))
    const esp = await diagnoseEsp(
      routes.filter(({ proto }) => proto === 'esp'),
      nodes,
      options.host,
      signal,
    )
    const results = new Map([...ports.results, ...esp.results])
    const causes = new Map([...ports.causes, ...esp.causes])
    for (const [id, inbound] of Map.groupBy(ports.results, ([{ to }]) => to)) {
      const [current, host] = [addresses.get(id), started.hosts.get(id)]
      if (current === undefined || host === undefined) continue
      // If another node has taken the address, that node accepts the connections.
      const isTaken = options.nodes.some((each) => each.id !== id && each.address === current.advertised)
      if (!isTaken && !inbound.every(([route, { state }]) => causes.has(route) || state === 'unclear'))
        continue
      const checked = await confirmMove(current, known.get(id), host, signal)
      addresses.set(id, checked)
      if (checked.move?.isConfirmed !== true) continue
      const name = nodes.find((each) => each.id === id)?.name ?? id
      const reason = `${name} still advertises its old address, ${checked.advertised}. Give it that address back, or rejoin it.`
      for (const [route, cause] of causes)
        if (route.to === id) causes.set(route, { ...cause, reason, rule: '', place: '', remedies: [] })
    }
    const test = {
      at: new Date().toISOString(),
      tookMs: Math.round(performance.now() - startedAt),
      probes: [...results.values()].reduce((sum, { sent }) => sum + sent, 0),
      nodes: nodes.map(({ id, name, address, manager }) => ({
        id,
        name,
        address,
        manager,
        untested: untested.get(id) ?? '',
      })),
      ...buildMatrices(options, results, previous),
      addresses: [...addresses.values()],
    }
    return { ...test, broken: listBrokenRoutes(test, options, causes, results) }
  } finally {
    controller.abort(new Error('The network test has ended.'))
  }
}

/**
 * Selects the routes to test, and orders them in rounds. Within a round, no two nodes send to the same node,
 * so all nodes can send and receive in parallel.
 */
function planRoutes(
  { nodes, dataPathPort, hasEncryptedNetwork = false, isFull, previous, round }: NetworkTestOptions,
  probers: ReadonlyMap<string, Prober>,
) {
  const all = nodes.filter(({ id }) => probers.has(id))
  const ports = [...swarmPorts(dataPathPort), ...(hasEncryptedNetwork ? [espTraffic] : [])]
  const previousIndexes = new Map(previous?.nodes.map(({ id }, index) => [id, index]))
  const isEspPostponed = (...ids: string[]): boolean => {
    const [row, column] = ids.map((id) => previousIndexes.get(id))
    if (isFull || previous === null || row === undefined || column === undefined) return false
    return round % ESP_RETRY_ROUNDS !== 1 && getRouteState(previous, 'esp', row, column) === 'unknown'
  }
  const distances = Array.from({ length: Math.max(0, all.length - 1) }, (_, index) => index + 1)
  const start = round * MAX_PEERS_PER_NODE
  const sampledDistances =
    isFull || distances.length <= MAX_PEERS_PER_NODE
      ? distances
      : Array.from({ length: MAX_PEERS_PER_NODE }, (_, index) => ((start + index) % distances.length) + 1)
  const routes = new Map<string, NamedRoute>()
  const add = (
    from: (typeof all)[number],
    to: (typeof all)[number],
    { name, port, proto }: (typeof ports)[number],
  ) => {
    if (name === 'manage' && !to.manager) return
    if (name === 'esp' && isEspPostponed(from.id, to.id)) return
    routes.set(keyOf(from.id, to.id, name), {
      from: from.id,
      to: to.id,
      address: to.address,
      name,
      port,
      proto,
    })
  }
  for (const each of ports) {
    if (!isFull && !AUTOMATIC_PORTS.has(each.name)) continue
    for (const distance of sampledDistances)
      for (const [index, from] of all.entries()) {
        const to = all[(index + distance) % all.length]
        if (to !== undefined) add(from, to, each)
      }
  }
  for (const broken of previous?.broken ?? []) {
    const [from, to] = [broken.from, broken.to].map((id) => all.find((node) => node.id === id))
    const port = ports.find(({ name }) => name === broken.port)
    if (from !== undefined && to !== undefined && port !== undefined) add(from, to, port)
  }
  return [...routes.values()]
}

const keyOf = (from: string, to: string, port: ReachPort): string => `${from} ${to} ${port}`

/** Builds the node-by-node result tables. A route that was not tested this time keeps its previous result. */
function buildMatrices(
  { nodes, hasEncryptedNetwork = false }: NetworkTestOptions,
  results: ReadonlyMap<NamedRoute, ProbeResult>,
  previous: NetworkTest | null,
): Pick<NetworkTest, 'ways' | 'latencies'> {
  const indexes = new Map(nodes.map(({ id }, index) => [id, index]))
  const previousIndexes = new Map(previous?.nodes.map(({ id }, index) => [id, index]))
  const size = nodes.length
  const carryOver = <T>(getPrevious: (cell: number) => T, fallback: T): T[] =>
    Array.from({ length: size * size }, (_, cell) => {
      const [row, column] = [Math.floor(cell / size), cell % size].map((index) =>
        previousIndexes.get(nodes[index]?.id ?? ''),
      )
      return row === undefined || column === undefined
        ? fallback
        : getPrevious(row * previousIndexes.size + column)
    })
  const routes = new Map<ReachPort, string[]>()
  for (const port of reachPort.options) {
    const letters = previous?.ways[port]
    if (letters !== undefined && (port !== 'esp' || hasEncryptedNetwork))
      routes.set(
        port,
        carryOver((cell) => letters.charAt(cell), '-'),
      )
  }
  const latencies = carryOver((cell) => previous?.latencies[cell] ?? null, null)
  for (const [route, { state, latencyMs }] of results) {
    const cell = (indexes.get(route.from) ?? 0) * size + (indexes.get(route.to) ?? 0)
    const letters = routes.get(route.name) ?? Array.from({ length: size * size }, () => '-')
    letters[cell] = state === 'open' ? 'o' : state === 'unclear' || state === 'unable' ? '?' : 'x'
    routes.set(route.name, letters)
    if (route.name === 'gossipTcp' && latencyMs !== null) latencies[cell] = latencyMs
  }
  return {
    ways: Object.fromEntries([...routes].map(([port, letters]) => [port, letters.join('')])),
    latencies,
  }
}

function listBrokenRoutes(
  test: Pick<NetworkTest, 'nodes' | 'ways'>,
  { previous, isFull }: NetworkTestOptions,
  causes: ReadonlyMap<NamedRoute, PacketLossCause>,
  results: ReadonlyMap<NamedRoute, ProbeResult>,
): BrokenRoute[] {
  const previouslyBroken = new Map(
    previous?.broken.map((each) => [keyOf(each.from, each.to, each.port), each]),
  )
  const currentlyBroken = [...causes].flatMap(([route, { reason, rule, place, remedies }]): BrokenRoute[] => {
    const { from, to, name: port } = route
    const existing = previouslyBroken.get(keyOf(from, to, port))
    const mayBeRestarting =
      !isFull &&
      existing !== undefined &&
      results.get(route)?.state === 'refused' &&
      rule === '' &&
      Math.abs(Date.now() - Date.parse(existing.since)) < CLOSED_PORT_GRACE_MS
    return [
      {
        from,
        to,
        port,
        label: toTrafficLabel(route),
        state: 'blocked',
        sent: results.get(route)?.sent ?? 0,
        arrived: 0,
        latencyMs: null,
        holder: '',
        reason,
        rule,
        place,
        remedies: [...remedies],
        tests: (existing?.tests ?? 0) + (mayBeRestarting ? 0 : 1),
        since: existing?.since ?? new Date().toISOString(),
      },
    ]
  })
  const notRetested = selectInconclusive(test, previous?.broken ?? [])
  return [...currentlyBroken, ...notRetested].toSorted((one, other) =>
    keyOf(one.from, one.to, one.port).localeCompare(keyOf(other.from, other.to, other.port)),
  )
}

/**
 * Selects the routes that the swarm still needs, but for which the test has no clear result. Such a route stays
 * broken until a test shows that it works.
 */
export function selectInconclusive(
  test: Pick<NetworkTest, 'nodes' | 'ways'>,
  routes: readonly BrokenRoute[],
): BrokenRoute[] {
  const indexes = new Map(test.nodes.map(({ id }, index) => [id, index]))
  return routes.filter(({ from, to, port }) => {
    const [row = -1, column = -1] = [indexes.get(from), indexes.get(to)]
    const [sender, receiver] = [test.nodes[row], test.nodes[column]]
    if (sender === undefined || receiver === undefined || (port === 'manage' && !receiver.manager))
      return false
    return (
      sender.untested !== '' ||
      receiver.untested !== '' ||
      getRouteState(test, port, row, column) === 'unknown'
    )
  })
}
