// Runs one network test: chooses the routes, probes them and explains the failures.
import { reachPort, type ReachPort } from '../../../../shared/model/machineCheck.ts'
import type { BrokenWay, NetworkNode, NetworkTest } from '../../../../shared/model/networkTest.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { Cause } from './explainLoss.ts'
import { explainWays } from './explainWays.ts'
import { openStations } from './openStations.ts'
import type { Station } from './station.ts'
import type { Tried, Way } from './tryWays.ts'

export interface TestWish {
  readonly nodes: readonly Pick<NetworkNode, 'id' | 'name' | 'address' | 'manager'>[]
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly dataPathPort: number
  /** Tests all ports and pairs. Otherwise tests only the data path, on a sample of pairs in large swarms. */
  readonly isWhole: boolean
  /** Routes that were broken in this test are always retested. */
  readonly before: NetworkTest | null
  /** Counts the tests so far, so that each one samples different pairs. */
  readonly round: number
}

const mostPartners = 8
/** Kept low because Docker logs every invalid gossip packet. */
const gossipPackets = 6

export const swarmPorts = (dataPathPort: number) =>
  [
    { name: 'manage', port: 2377, proto: 'tcp' },
    { name: 'gossipTcp', port: 7946, proto: 'tcp' },
    { name: 'gossipUdp', port: 7946, proto: 'udp' },
    { name: 'data', port: dataPathPort, proto: 'udp' },
  ] as const satisfies readonly { name: ReachPort; port: number; proto: 'tcp' | 'udp' }[]

type NamedWay = Way & { readonly name: ReachPort }

/** Throws only the signal's reason. Nodes that cannot take part are reported in the result. */
export async function testNetwork(wish: TestWish, signal: AbortSignal): Promise<NetworkTest> {
  const began = performance.now()
  const { nodes, before } = wish
  const ending = new AbortController()
  const until = AbortSignal.any([signal, ending.signal])
  try {
    const opened = await openStations(
      nodes.map(({ id }) => id),
      wish.host,
      until,
    )
    const { stations, failed: untested } = opened
    const many = stations.size > mostPartners + 1
    const { tried, causes } = await explainWays(
      opened,
      waysOf(wish, stations),
      {
        ends: nodes,
        times: ({ name }) => (name === 'gossipUdp' ? gossipPackets : many ? 20 : 50),
        // A node is also isolated if Docker is not listening on the port.
        isBroken: ({ state }) => state === 'lost' || state === 'refused' || state === 'closed',
      },
      until,
    )
    return {
      at: new Date().toISOString(),
      tookMs: Math.round(performance.now() - began),
      probes: [...tried.values()].reduce((sum, { sent }) => sum + sent, 0),
      nodes: nodes.map(({ id, name, address, manager }) => ({
        id,
        name,
        address,
        manager,
        untested: untested.get(id) ?? '',
      })),
      ...lettersOf(wish, tried, before),
      broken: brokenOf(wish, causes, tried, untested),
    }
  } finally {
    ending.abort(new Error('The network test has ended.'))
  }
}

/** Ordered by distance in the node list, so that all nodes send and receive at the same time. */
function waysOf(
  { nodes, dataPathPort, isWhole, before, round }: TestWish,
  stations: ReadonlyMap<string, Station>,
) {
  const all = nodes.filter(({ id }) => stations.has(id))
  const ports = swarmPorts(dataPathPort)
  const distances = Array.from({ length: Math.max(0, all.length - 1) }, (_, index) => index + 1)
  const start = round * mostPartners
  const chosen =
    isWhole || distances.length <= mostPartners
      ? distances
      : Array.from({ length: mostPartners }, (_, index) => ((start + index) % distances.length) + 1)
  const ways = new Map<string, NamedWay>()
  const add = (
    from: (typeof all)[number],
    to: (typeof all)[number],
    { name, port, proto }: (typeof ports)[number],
  ) => {
    if (name === 'manage' && !to.manager) return
    ways.set(keyOf(from.id, to.id, name), {
      from: from.id,
      to: to.id,
      address: to.address,
      name,
      port,
      proto,
    })
  }
  for (const each of ports) {
    if (!isWhole && each.name !== 'data') continue
    for (const distance of chosen)
      for (const [index, from] of all.entries()) {
        const to = all[(index + distance) % all.length]
        if (to !== undefined) add(from, to, each)
      }
  }
  for (const broken of before?.broken ?? []) {
    const [from, to] = [broken.from, broken.to].map((id) => all.find((node) => node.id === id))
    const port = ports.find(({ name }) => name === broken.port)
    if (from !== undefined && to !== undefined && port !== undefined) add(from, to, port)
  }
  return [...ways.values()]
}

const keyOf = (from: string, to: string, port: ReachPort): string => `${from} ${to} ${port}`

/** Routes that were not probed this time keep their previous result. */
function lettersOf(
  { nodes, isWhole }: TestWish,
  tried: ReadonlyMap<NamedWay, Tried>,
  before: NetworkTest | null,
): Pick<NetworkTest, 'ways' | 'latencies'> {
  const places = new Map(nodes.map(({ id }, index) => [id, index]))
  const was = new Map(before?.nodes.map(({ id }, index) => [id, index]))
  const size = nodes.length
  const moved = <T>(of: (at: number) => T, nothing: T): T[] =>
    Array.from({ length: size * size }, (_, at) => {
      const [row, column] = [Math.floor(at / size), at % size].map((place) => was.get(nodes[place]?.id ?? ''))
      return row === undefined || column === undefined ? nothing : of(row * was.size + column)
    })
  const ways = new Map<ReachPort, string[]>()
  for (const port of reachPort.options) {
    const letters = before?.ways[port]
    if (letters !== undefined)
      ways.set(
        port,
        moved((at) => letters.charAt(at), '-'),
      )
  }
  const latencies =
    isWhole || (before?.latencies.length ?? 0) > 0 ? moved((at) => before?.latencies[at] ?? null, null) : []
  for (const [way, { state, latencyMs }] of tried) {
    const at = (places.get(way.from) ?? 0) * size + (places.get(way.to) ?? 0)
    const letters = ways.get(way.name) ?? Array.from({ length: size * size }, () => '-')
    letters[at] = state === 'open' ? 'o' : state === 'unclear' || state === 'unable' ? '?' : 'x'
    ways.set(way.name, letters)
    if (way.name === 'gossipTcp' && latencyMs !== null) latencies[at] = latencyMs
  }
  return { ways: Object.fromEntries([...ways].map(([port, letters]) => [port, letters.join('')])), latencies }
}

function brokenOf(
  { nodes, before }: TestWish,
  causes: ReadonlyMap<NamedWay, Cause>,
  tried: ReadonlyMap<NamedWay, Tried>,
  untested: ReadonlyMap<string, string>,
): BrokenWay[] {
  const known = new Map(before?.broken.map((each) => [keyOf(each.from, each.to, each.port), each]))
  const fresh = [...causes].flatMap(([way, cause]): BrokenWay[] => {
    const { from, to, name: port, proto } = way
    const same = known.get(keyOf(from, to, port))
    return [
      {
        from,
        to,
        port,
        label: `${way.port}/${proto}`,
        state: 'blocked',
        sent: tried.get(way)?.sent ?? 0,
        arrived: 0,
        latencyMs: null,
        holder: '',
        ...cause,
        remedies: cause.remedies.slice(0, 1),
        tests: (same?.tests ?? 0) + 1,
        since: same?.since ?? new Date().toISOString(),
      },
    ]
  })
  // A broken route stays broken while one of its nodes cannot be tested.
  const isThere = (id: string): boolean => nodes.some((node) => node.id === id)
  const unknown = [...known.values()].filter(
    ({ from, to }) => isThere(from) && isThere(to) && (untested.has(from) || untested.has(to)),
  )
  return [...fresh, ...unknown].toSorted((one, other) =>
    keyOf(one.from, one.to, one.port).localeCompare(keyOf(other.from, other.to, other.port)),
  )
}
