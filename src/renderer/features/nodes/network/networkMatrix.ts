// Converts the result of a network test into cells for the connectivity grid and a one-sentence summary.
import type { ReachPort } from '#shared/model/setup/machineCheck.ts'
import {
  countDirections,
  getRouteState,
  type BrokenRoute,
  type NetworkRun,
  type NetworkTest,
} from '#shared/model/setup/networkTest.ts'
import { formatCount, formatList } from '#ui/format.ts'
import type { CellState, PairCell } from './ConnectivityGrid.tsx'

/** The tested ports, in the order in which they appear in each grid cell. */
export const ports: readonly {
  readonly port: ReachPort
  readonly label: string
  readonly purpose: string
}[] = [
  { port: 'manage', label: '2377 tcp', purpose: 'management' },
  { port: 'gossipTcp', label: '7946 tcp', purpose: 'node discovery' },
  { port: 'gossipUdp', label: '7946 udp', purpose: 'node discovery' },
  { port: 'data', label: '4789 udp', purpose: 'overlay' },
  { port: 'esp', label: 'esp', purpose: 'encrypted overlay' },
]

export const pairOf = ({ from, to }: Pick<BrokenRoute, 'from' | 'to'>): string => `${from}>${to}`

export interface PortState {
  readonly port: ReachPort
  readonly state: CellState
}

/** Returns the state of each tested port from one node to another. `row` and `column` index `test.nodes`. */
export function portsBetween(test: NetworkTest, row: number, column: number): PortState[] {
  return ports.flatMap(({ port }) => {
    const state = getRouteState(test, port, row, column)
    return state === 'waiting' ? [] : [{ port, state }]
  })
}

const MAX_FULL_MATRIX_NODES = 100
const SAMPLED_NODE_COUNT = 30

/**
 * Selects the nodes to show, in their original order. If not all nodes fit, nodes that failed the test have
 * priority, followed by untested nodes.
 */
export function selectVisibleNodes({ nodes, broken }: NetworkTest): readonly string[] {
  const all = nodes.map(({ id }) => id)
  if (all.length <= MAX_FULL_MATRIX_NODES) return all
  const untested = nodes.flatMap(({ id, untested: reason }) => (reason === '' ? [] : [id]))
  const first = new Set([...broken.flatMap(({ from, to }) => [from, to]), ...untested, ...all])
  const visibleIds = new Set([...first].slice(0, SAMPLED_NODE_COUNT))
  return all.filter((id) => visibleIds.has(id))
}

export function cellsOf(test: NetworkTest): ReadonlyMap<string, PairCell> {
  const { nodes, latencies, broken } = test
  const brokenByPair = Map.groupBy(broken, pairOf)
  const ids = new Set(selectVisibleNodes(test))
  const shown = [...nodes.entries()].filter(([, { id }]) => ids.has(id))
  return new Map(
    shown.flatMap(([row, from]) =>
      shown.flatMap(([column, to]): [string, PairCell][] => {
        if (row === column) return []
        const pair = { from: from.id, to: to.id }
        const tested = portsBetween(test, row, column)
        const blocked = brokenByPair.get(pairOf(pair)) ?? []
        const isUntested = from.untested !== '' || to.untested !== ''
        const state = stateOf(tested, blocked.length > 0, isUntested)
        const latency = latencies[row * nodes.length + column] ?? null
        const text = textOf(state, blocked, latency)
        const label = `${from.name} to ${to.name}: ${text}`
        const squares = isUntested ? [] : tested.map((each) => each.state)
        return [[pairOf(pair), { ...pair, state, squares, text, label }]]
      }),
    ),
  )
}

function stateOf(tested: readonly PortState[], isBroken: boolean, isUntested: boolean): CellState {
  if (isBroken) return 'blocked'
  if (isUntested) return 'unknown'
  if (tested.length === 0) return 'waiting'
  // Only the ESP test needs root access, so it must not hide the results for the ports.
  return tested.some(({ port, state }) => state === 'unknown' && port !== 'esp') ? 'unknown' : 'open'
}

function textOf(state: CellState, blocked: readonly BrokenRoute[], latency: number | null): string {
  if (state === 'blocked')
    return blocked.length === 1
      ? (blocked[0]?.label.replace('/', ' ') ?? '')
      : `${blocked.length} ports blocked`
  if (state !== 'open') return 'not tested'
  if (latency === null) return 'open'
  return `${latency < 10 ? latency.toFixed(1) : Math.round(latency)} ms`
}

export interface TestSummary {
  readonly lead: string
  /** The first few node-to-node connections that failed the test. */
  readonly broken: readonly BrokenRoute[]
  readonly rest: string
}

const MAX_NAMED_ROUTES = 2

/**
 * Builds a summary such as `1 of 20 directions is broken: node5 to node3 loses all overlay traffic.` Each pair
 * of nodes counts as two directions.
 */
export function summarizeTest(test: NetworkTest): TestSummary {
  const { tried: tested, broken: count } = countDirections(test)
  if (tested === 0) return { lead: 'No connection between nodes could be tested.', broken: [], rest: '' }
  if (count === 0) {
    const lead =
      tested === 1
        ? 'Traffic gets through, but only one direction was tested.'
        : `Traffic gets through in ${tested === 2 ? 'both' : `all ${formatCount(tested)}`} directions.`
    return { lead, broken: [], rest: '' }
  }
  const shown = [...new Map(test.broken.map((route) => [pairOf(route), route])).values()].slice(
    0,
    MAX_NAMED_ROUTES,
  )
  const remaining = count - shown.length
  const lose = shown.length === 1 && remaining === 0 ? 'loses' : 'lose'
  const isOverlay = test.broken.every(({ port }) => port === 'data')
  return {
    lead: `${formatCount(count)} of ${formatCount(tested)} directions ${count === 1 ? 'is' : 'are'} broken: `,
    broken: shown,
    rest: `${remaining > 0 ? ` and ${formatCount(remaining)} more` : ''} ${lose} ${isOverlay ? 'all overlay traffic' : 'packets'}.`,
  }
}

/** Describes a history entry, for example `4789/udp blocked from node5 to node3`. */
export function describeRun({ broken, directions }: NetworkRun): string {
  const [first] = broken
  if (first === undefined)
    return directions === 0
      ? 'No node could be tested'
      : `${formatCount(directions)} of ${formatCount(directions)} directions open`
  if (broken.length === 1) return `${first.label} blocked from ${first.from} to ${first.to}`
  const targets = [...new Set(broken.map(({ to }) => to))]
  return `${formatCount(broken.length)} routes blocked to ${formatList(targets.slice(0, 3))}${targets.length > 3 ? ' and others' : ''}`
}
