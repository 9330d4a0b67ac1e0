// Converts a network test into matrix cells and a one-sentence summary.
import type { ReachPort } from '../../../../shared/model/machineCheck.ts'
import {
  directionsOf,
  wayState,
  type BrokenWay,
  type NetworkRun,
  type NetworkTest,
} from '../../../../shared/model/networkTest.ts'
import { formatCount, formatList } from '../../../ui/format.ts'
import type { CellState, PairCell } from './PairGrid.tsx'

/** In the order of a cell's squares. */
export const ports: readonly { readonly port: ReachPort; readonly label: string; readonly use: string }[] = [
  { port: 'manage', label: '2377 tcp', use: 'manage' },
  { port: 'gossipTcp', label: '7946 tcp', use: 'gossip' },
  { port: 'gossipUdp', label: '7946 udp', use: 'gossip' },
  { port: 'data', label: '4789 udp', use: 'overlay' },
]

export const pairOf = ({ from, to }: Pick<BrokenWay, 'from' | 'to'>): string => `${from}>${to}`

export interface PortState {
  readonly port: ReachPort
  readonly state: CellState
}

/** Omits ports that were not tested. */
export function portsBetween(test: NetworkTest, row: number, column: number): PortState[] {
  return ports.flatMap(({ port }) => {
    const state = wayState(test, port, row, column)
    return state === 'waiting' ? [] : [{ port, state }]
  })
}

const mostWhole = 100
const mostOfMany = 30

/** In large swarms, picks nodes with broken routes first, then untested nodes. Keeps the original order. */
export function shownNodes({ nodes, broken }: NetworkTest): readonly string[] {
  const all = nodes.map(({ id }) => id)
  if (all.length <= mostWhole) return all
  const untested = nodes.flatMap(({ id, untested: why }) => (why === '' ? [] : [id]))
  const first = new Set([...broken.flatMap(({ from, to }) => [from, to]), ...untested, ...all])
  const chosen = new Set([...first].slice(0, mostOfMany))
  return all.filter((id) => chosen.has(id))
}

export function cellsOf(test: NetworkTest): ReadonlyMap<string, PairCell> {
  const { nodes, latencies, broken } = test
  const brokenBy = Map.groupBy(broken, pairOf)
  const ids = new Set(shownNodes(test))
  const shown = [...nodes.entries()].filter(([, { id }]) => ids.has(id))
  return new Map(
    shown.flatMap(([row, from]) =>
      shown.flatMap(([column, to]): [string, PairCell][] => {
        if (row === column) return []
        const own = { from: from.id, to: to.id }
        const tried = portsBetween(test, row, column)
        const shut = brokenBy.get(pairOf(own)) ?? []
        const isOut = from.untested !== '' || to.untested !== ''
        const state = stateOf(tried, shut.length > 0, isOut)
        const latency = latencies[row * nodes.length + column] ?? null
        const text = textOf(state, shut, latency)
        const label = `${from.name} to ${to.name}: ${text}`
        const squares = isOut ? [] : tried.map((each) => each.state)
        return [[pairOf(own), { ...own, state, squares, text, label }]]
      }),
    ),
  )
}

function stateOf(tried: readonly PortState[], isBroken: boolean, isOut: boolean): CellState {
  if (isBroken) return 'blocked'
  if (isOut) return 'unknown'
  if (tried.length === 0) return 'waiting'
  return tried.some(({ state }) => state === 'unknown') ? 'unknown' : 'open'
}

function textOf(state: CellState, shut: readonly BrokenWay[], latency: number | null): string {
  if (state === 'blocked')
    return shut.length === 1 ? (shut[0]?.label.replace('/', ' ') ?? '') : `${shut.length} ports blocked`
  if (state !== 'open') return 'not tested'
  if (latency === null) return 'open'
  return `${latency < 10 ? latency.toFixed(1) : Math.round(latency)} ms`
}

export interface Verdict {
  readonly lead: string
  /** The first few broken directions. */
  readonly broken: readonly BrokenWay[]
  readonly rest: string
}

const mostNamed = 2

/** For example `1 of 20 directions is broken: node5 to node3 loses all overlay traffic.` */
export function verdictOf(test: NetworkTest): Verdict {
  const { tried, broken: count } = directionsOf(test)
  if (tried === 0) return { lead: 'No direction could be tested.', broken: [], rest: '' }
  if (count === 0) {
    const lead = tried === 1 ? 'The direction is open.' : `All ${formatCount(tried)} directions are open.`
    return { lead, broken: [], rest: '' }
  }
  const shown = [...new Map(test.broken.map((way) => [pairOf(way), way])).values()].slice(0, mostNamed)
  const left = count - shown.length
  const lose = shown.length === 1 && left === 0 ? 'loses' : 'lose'
  const isOverlay = test.broken.every(({ port }) => port === 'data')
  return {
    lead: `${formatCount(count)} of ${formatCount(tried)} directions ${count === 1 ? 'is' : 'are'} broken: `,
    broken: shown,
    rest: `${left > 0 ? ` and ${formatCount(left)} more` : ''} ${lose} ${isOverlay ? 'all overlay traffic' : 'packets'}.`,
  }
}

/** Describes a history entry, for example `4789/udp from node5 to node3 dropped`. */
export function runInWords({ broken, directions }: NetworkRun): string {
  const [first] = broken
  if (first === undefined)
    return directions === 0 ? 'No node could be tested' : `All ${formatCount(directions)} directions open`
  if (broken.length === 1) return `${first.label} from ${first.from} to ${first.to} dropped`
  const into = [...new Set(broken.map(({ to }) => to))]
  return `${formatCount(broken.length)} routes blocked to ${formatList(into.slice(0, 3))}${into.length > 3 ? ' and others' : ''}`
}
