// Results of connectivity tests between all nodes on the swarm ports.
import { z } from 'zod'
import { reachPort, reachProbe, type ReachPort } from './machineCheck.ts'

export const networkNode = z.object({
  id: z.string(),
  name: z.string(),
  address: z.string(),
  manager: z.boolean(),
  /** Why the node was not tested. Empty if it was. */
  untested: z.string(),
})
export type NetworkNode = z.infer<typeof networkNode>

const advertisedAddress = z.object({
  nodeId: z.string(),
  advertised: z.string(),
  /** The address that the node connected from, before any `move`. */
  source: z.string(),
  /** Set if the server has left its advertised address. A move is unconfirmed if Swarmdeck cannot log in. */
  move: z.object({ to: z.string(), isConfirmed: z.boolean() }).optional(),
})
export type AdvertisedAddress = z.infer<typeof advertisedAddress>

/** A port on which traffic from one node does not reach another. */
export const brokenRoute = reachProbe.extend({
  /** The firewall rule's location, such as `node3, table inet filter, chain input`. Empty if none was found. */
  place: z.string(),
  /**
   * The number of consecutive failed tests. A problem is reported only after two failures, because a single
   * failure may be transient.
   */
  tests: z.number().int(),
  since: z.iso.datetime(),
})
export type BrokenRoute = z.infer<typeof brokenRoute>
export const CONFIRM_AFTER_TESTS = 2

export const networkTest = z.object({
  at: z.iso.datetime(),
  tookMs: z.number(),
  /** The number of packets sent and connections attempted. */
  probes: z.number().int(),
  nodes: z.array(networkNode),
  /**
   * The results for each port, as a matrix with a row for each sending node and a column for each receiving
   * node. A large swarm has thousands of node pairs, so the matrix is stored row by row in a string. Each
   * character is `o` (open), `x` (blocked), `?` (could not be tested) or `-` (not tested).
   */
  ways: z.partialRecord(reachPort, z.string()),
  /**
   * The connection time in milliseconds for each pair of nodes, in the same order as `ways`. A value is null
   * if the pair was not tested. The list is empty until the user runs a test manually.
   */
  latencies: z.array(z.number().nullable()),
  broken: z.array(brokenRoute),
  /** Includes nodes that are down, because they may return with another address. */
  addresses: z.array(advertisedAddress).optional(),
})
export type NetworkTest = z.infer<typeof networkTest>

const meshCheck = z.enum(['works', 'fails', 'untested'])

/** Whether a node's load balancers forward traffic. */
const meshResult = z.object({
  nodeId: z.string(),
  name: z.string(),
  virtualIp: meshCheck,
  /** A port that is published through the routing mesh. */
  publishedPort: meshCheck,
  /** The likely cause of a failure. Null if nothing failed. */
  cause: z
    .enum(['lxcUnprivileged', 'lxcForwarding', 'lxcModule', 'forwarding', 'ingress', 'unknown'])
    .nullable(),
  /** Why a check was skipped. Empty if none was. */
  skipReason: z.string(),
})
export type MeshResult = z.infer<typeof meshResult>
export type MeshCause = NonNullable<MeshResult['cause']>

/** A container-to-container test on an overlay network. */
export const overlayTest = z.object({
  at: z.iso.datetime(),
  ways: z.number().int(),
  /** Pairs of node names that could not communicate, and why. */
  broken: z.array(z.object({ from: z.string(), to: z.string(), reason: z.string() })),
  /** A node's failure stays in this list until a later test covers that node. */
  mesh: z.array(meshResult).optional(),
  /** The image of the test containers. */
  image: z.string().optional(),
})
export type OverlayTest = z.infer<typeof overlayTest>

/** A series of consecutive network tests that all had the same result. */
export const networkRun = z.object({
  since: z.iso.datetime(),
  until: z.iso.datetime(),
  tests: z.number().int(),
  /** `from` and `to` are node names. */
  broken: z.array(z.object({ from: z.string(), to: z.string(), label: z.string() })),
  directions: z.number().int(),
})
export type NetworkRun = z.infer<typeof networkRun>

/** Minutes between tests. 0 means manual tests only. */
export const networkIntervals = [1, 5, 10, 30, 60, 0] as const
export const everyMinutes = z.number().int().min(0).max(1440, 'Enter at most 1440 minutes.')

export const networkState = z.object({
  everyMinutes,
  /** Whether this process is running a test. */
  running: z.boolean(),
  /** Null before the first test. */
  latest: networkTest.nullable(),
  overlay: overlayTest.nullable(),
  /** Newest first. */
  earlier: z.array(networkRun),
})
export type NetworkState = z.infer<typeof networkState>

/** Converts `4789/udp` to `UDP 4789`, and `esp` to `ESP`. */
export const formatTraffic = (label: string): string => label.toUpperCase().split('/').toReversed().join(' ')

const letters = { o: 'open', x: 'blocked', '?': 'unknown', '-': 'waiting' } as const
export type RouteState = (typeof letters)[keyof typeof letters]

/** `row` is the index of the sending node, and `column` is the index of the receiving node. */
export function getRouteState(
  { ways, nodes }: Pick<NetworkTest, 'ways' | 'nodes'>,
  port: ReachPort,
  row: number,
  column: number,
): RouteState {
  const letter = ways[port]?.charAt(row * nodes.length + column) ?? '-'
  return letter === 'o' || letter === 'x' || letter === '?' ? letters[letter] : 'waiting'
}

/**
 * Counts how many directions (from one node to another) were tested, and how many of them have a blocked
 * port.
 */
export function countDirections(test: Pick<NetworkTest, 'ways' | 'broken'>): {
  tried: number
  broken: number
} {
  const lines = Object.values(test.ways)
  const longest = Math.max(0, ...lines.map((line) => line.length))
  let tried = 0
  for (let index = 0; index < longest; index += 1)
    if (lines.some((line) => line.charAt(index) === 'o' || line.charAt(index) === 'x')) tried += 1
  const broken = new Set(test.broken.map(({ from, to }) => `${from} ${to}`)).size
  // A direction stays broken if its latest result is unclear.
  return { tried: Math.max(tried, broken), broken }
}

/** A firewall rule is saved by default, unless that requires installing a package. */
export const isSavedByDefault = ({ keep = [] }: BrokenRoute['remedies'][number]): boolean =>
  keep.length > 0 && !keep.join().includes('install')
