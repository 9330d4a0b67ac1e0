// Computes the map's pixel layout. The three columns fill the available height. With many items, rows get
// tighter, and groups are collapsed if they still do not fit.
import { byName } from '../../../shared/text/byName.ts'
import type { Places, StackPlaces } from './places.ts'
import { idOfGroup, keyOf, zoneOf, type Thing, type Topology } from './topology.ts'

/** With more services than this, stacks are collapsed. */
const mostOpen = 30
/** With more services than this, drawing all network lines would be unreadable. */
const mostLines = 40

export interface Row {
  /** The selection key. Null for the placeholder of a removed item. */
  readonly key: string | null
  readonly id: string
  readonly name: string
  readonly y: number
  readonly height: number
}
export interface StackBox {
  readonly stack: string
  readonly y: number
  readonly height: number
  /** Null if stacks are not collapsible. */
  readonly head: Row | null
  readonly isOpen: boolean
  readonly services: readonly Row[]
}
/** Nodes that share a panel. `zone` is empty if the nodes are not grouped. */
export interface NodeGroup {
  readonly zone: string
  readonly y: number
  readonly height: number
  /** Null if zones are not collapsible. */
  readonly head: Row | null
  readonly nodes: readonly Row[]
}
interface Column {
  readonly x: number
  readonly width: number
}

export interface Layout {
  readonly width: number
  readonly height: number
  readonly networks: Column & { readonly rows: readonly Row[] }
  readonly services: Column & { readonly stacks: readonly StackBox[] }
  readonly nodes: Column & {
    /** `cards`: one card per node. `rows`: compact rows grouped in panels. */
    readonly style: 'cards' | 'rows'
    readonly groups: readonly NodeGroup[]
  }
  readonly hasLines: boolean
  /** Vertical center of each item. A hidden node uses its zone's center; a hidden service has no entry. */
  readonly middles: ReadonlyMap<string, number>
  /** Keyboard navigation order for each column. */
  readonly order: readonly (readonly string[])[]
}

export interface Room {
  readonly width: number
  readonly height: number
  readonly openStacks: ReadonlySet<string>
  readonly openZones: ReadonlySet<string>
}

const clamp = (value: number, low: number, high: number): number => Math.max(low, Math.min(high, value))
const margin = 16
export const headHeight = 36
const foot = 8

export function layoutOf(topology: Topology, places: Places, room: Room): Layout {
  const width = Math.max(room.width, 720)
  const space = Math.max(240, room.height - headHeight - foot)
  const networkWidth = clamp(width * 0.163, 150, 230)
  const serviceWidth = clamp(width * 0.269, 240, 420)
  const gap = clamp(width * 0.092, 44, 160)
  const serviceX = margin + networkWidth + gap
  const nodeX = serviceX + serviceWidth + gap * 1.1
  const middles = new Map<string, number>()
  const networks = networkRows(topology, places, space)
  const stacks = stackBoxes(topology, places, space, room.openStacks)
  const nodes = nodeGroups(topology, places, space, room)
  for (const { key, y, height } of networks) if (key !== null) middles.set(key, y + height / 2)
  for (const { head, services } of stacks) {
    for (const row of services) middles.set(keyOf({ kind: 'service', id: row.name }), middleOf(row))
    if (head !== null) middles.set(keyOf({ kind: 'stack', id: idOfGroup(head.id) }), middleOf(head))
  }
  for (const { head, zone, nodes: rows } of nodes.groups) {
    for (const row of rows) middles.set(keyOf({ kind: 'node', id: row.id }), middleOf(row))
    if (head === null) continue
    if (head.key !== null) middles.set(head.key, middleOf(head))
    for (const node of topology.nodes) {
      const key = keyOf({ kind: 'node', id: node.id })
      if (zoneOf(topology, node) === zone && !middles.has(key)) middles.set(key, middleOf(head))
    }
  }
  const end = Math.max(
    ...networks.map(bottomOf),
    ...stacks.map(bottomOf),
    ...nodes.groups.map(bottomOf),
    headHeight + 100,
  )
  const keys = (rows: readonly (Row | null)[]): readonly string[] => rows.flatMap((row) => row?.key ?? [])
  return {
    width,
    height: Math.floor(end + foot),
    networks: { x: margin, width: networkWidth, rows: networks },
    services: { x: serviceX, width: serviceWidth, stacks },
    nodes: { x: nodeX, width: width - margin - nodeX, ...nodes },
    hasLines: topology.services.length <= mostLines,
    middles,
    order: [
      keys(networks),
      keys(stacks.flatMap(({ head, services }) => [head, ...services])),
      keys(nodes.groups.flatMap((group) => [group.head, ...group.nodes])),
    ],
  }
}

const middleOf = ({ y, height }: Pick<Row, 'y' | 'height'>): number => y + height / 2
const bottomOf = ({ y, height }: Pick<Row, 'y' | 'height'>): number => y + height

function networkRows(topology: Topology, { networks, planned }: Places, space: number): readonly Row[] {
  const present = new Set(topology.networks.map(({ id }) => id))
  const pitch = clamp((space + 8) / Math.max(1, planned.networks), 26, 58)
  const between = pitch > 48 ? 9 : pitch > 30 ? 5 : 3
  return networks.map(({ id, name }, index) => ({
    key: present.has(id) ? keyOf({ kind: 'network', id: name }) : null,
    id,
    name,
    y: headHeight + index * pitch,
    height: Math.min(pitch - between, 48),
  }))
}

function stackBoxes(
  topology: Topology,
  { stacks, planned }: Places,
  space: number,
  open: ReadonlySet<string>,
): readonly StackBox[] {
  const isFolded = planned.services > mostOpen
  const between = isFolded ? 3 : 8
  const height = isFolded
    ? clamp((space + between) / Math.max(1, planned.stacks) - between, 22, 26)
    : clamp((space - (planned.stacks - 1) * between) / Math.max(1, planned.services), 20, 28)
  let y = headHeight
  return stacks.map(({ stack, services }: StackPlaces): StackBox => {
    const top = y
    const isOpen = !isFolded || open.has(stack)
    const head: Row | null = isFolded
      ? { key: keyOf({ kind: 'stack', id: idOfGroup(stack) }), id: stack, name: stack, y, height }
      : null
    if (head !== null) y += height
    const rows = isOpen
      ? services.map(({ id, name }): Row => {
          const row = {
            key: topology.servicesById.has(id) ? keyOf({ kind: 'service', id: name }) : null,
            id,
            name,
            y,
            height,
          }
          y += height
          return row
        })
      : []
    const box = { stack, y: top, height: y - top, head, isOpen, services: rows }
    y += between
    return box
  })
}

function nodeGroups(
  topology: Topology,
  { nodes, planned }: Places,
  space: number,
  { openZones }: Room,
): Pick<Layout['nodes'], 'style' | 'groups'> {
  const known = new Map(topology.nodes.map((node) => [node.id, node]))
  const row = (id: string, name: string, y: number, height: number): Row => ({
    key: known.has(id) ? keyOf({ kind: 'node', id }) : null,
    id,
    name,
    y,
    height,
  })
  const pitch = (space + 8) / Math.max(1, planned.nodes)
  if (pitch >= 44) {
    const height = Math.min(84, pitch - 8)
    return {
      style: 'cards',
      groups: nodes.map(({ id, name }, index) => {
        const y = headHeight + index * (height + 8)
        return { zone: '', y, height, head: null, nodes: [row(id, name, y, height)] }
      }),
    }
  }
  const zones = Map.groupBy(nodes, ({ id }) => {
    const node = known.get(id)
    return node === undefined ? '' : zoneOf(topology, node)
  })
  const between = 8
  const forGaps = (zones.size - 1) * between
  const isFolded = zones.size > 1 && planned.nodes * 14 + forGaps > space + 60
  const height = isFolded ? 16 : clamp((space - forGaps) / planned.nodes, 14, 26)
  let y = headHeight
  const groups = [...zones]
    .sort(([a], [b]) => byName(a, b))
    .map(([zone, members]): NodeGroup => {
      const top = y
      const key = keyOf({ kind: 'zone', id: idOfGroup(zone) })
      const head: Row | null = isFolded ? { key, id: zone, name: zone, y, height: 26 } : null
      if (head !== null) y += head.height
      const rows =
        isFolded && !openZones.has(zone)
          ? []
          : members.map(({ id, name }) => {
              const made = row(id, name, y, height)
              y += height
              return made
            })
      const group = { zone, y: top, height: y - top, head, nodes: rows }
      y += between
      return group
    })
  return { style: 'rows', groups }
}

const wholeUpTo = 4_000

/** Drops the off-screen rows of a tall map. @param tabStop always kept, so that the keyboard can reach the map */
export function inSight(layout: Layout, from: number, to: number, entry: string | undefined): Layout {
  if (layout.height <= wholeUpTo) return layout
  const isNear = ({ y, height }: Pick<Row, 'y' | 'height'>): boolean => y + height > from && y < to
  const isDrawn = (row: Row): boolean => isNear(row) || row.key === entry
  const { networks, services, nodes } = layout
  return {
    ...layout,
    networks: { ...networks, rows: networks.rows.filter(isDrawn) },
    services: {
      ...services,
      stacks: services.stacks.filter(
        (stack) => isNear(stack) || [stack.head, ...stack.services].some((row) => row?.key === entry),
      ),
    },
    nodes: {
      ...nodes,
      groups: nodes.groups.map((group) => ({ ...group, nodes: group.nodes.filter(isDrawn) })),
    },
  }
}

export interface Line {
  readonly key: string
  readonly path: string
  /** 0 for a faint background line. */
  readonly strength: number
  readonly ends: readonly { readonly x: number; readonly y: number }[]
}

/** The faint lines between networks and services, and the strong ones of the selection. */
export function linesOf(topology: Topology, layout: Layout, selected: Thing | null): readonly Line[] {
  if (selected === null && !layout.hasLines) return []
  const { networks, services, nodes, middles } = layout
  const made = new Map<string, Line>()
  const draw = (from: Thing, to: Thing, strength: number): void => {
    const [y1, y2] = [middles.get(keyOf(from)), middles.get(keyOf(to))]
    if (y1 === undefined || y2 === undefined) return
    const x1 = from.kind === 'network' ? networks.x + networks.width : services.x + services.width
    const x2 = to.kind === 'node' ? nodes.x : services.x
    const key = `${strength > 0 ? 'strong' : 'faint'} ${x1} ${y1} ${y2}`
    const before = made.get(key)
    const bend = (x2 - x1) / 2
    made.set(key, {
      key,
      path: `M${round(x1)} ${round(y1)}C${round(x1 + bend)} ${round(y1)} ${round(x2 - bend)} ${round(y2)} ${round(x2)} ${round(y2)}`,
      // Lines to the same collapsed row are merged.
      strength: strength === 0 ? 0 : strength + (before?.strength ?? 0),
      ends: [
        { x: round(x1), y: round(y1) },
        { x: round(x2), y: round(y2) },
      ],
    })
  }
  const wanted = (kind: Thing['kind'], id: string): boolean => selected?.kind === kind && selected.id === id
  for (const linked of topology.services) {
    const { service, stack, networks: own } = linked
    const named: Thing = { kind: 'service', id: service.name }
    const here: Thing = middles.has(keyOf(named)) ? named : { kind: 'stack', id: idOfGroup(stack) }
    const isChosen = wanted('service', service.name) || wanted('stack', idOfGroup(stack))
    for (const { name } of own) {
      const network: Thing = { kind: 'network', id: name }
      if (layout.hasLines) draw(network, here, 0)
      if (isChosen || wanted('network', name)) draw(network, here, 1)
    }
    if (wanted('service', service.name) || linked.tasks.some(({ nodeId }) => wanted('node', nodeId ?? '')))
      for (const [id, tasks] of linked.places)
        if (wanted('service', service.name) || wanted('node', id)) draw(here, { kind: 'node', id }, tasks)
  }
  return [...made.values()].sort((a, b) => a.strength - b.strength)
}
const round = (value: number): number => Math.round(value * 10) / 10

/** Up and down move within a column. Left and right move to the nearest connected item. */
export function neighbourOf(
  topology: Topology,
  { order, middles }: Layout,
  from: string,
  arrow: 'ArrowUp' | 'ArrowDown' | 'ArrowLeft' | 'ArrowRight' | 'Home' | 'End',
): string | null {
  const column = order.findIndex((keys) => keys.includes(from))
  const keys = order[column] ?? []
  const at = keys.indexOf(from)
  if (arrow === 'ArrowUp') return keys[at - 1] ?? null
  if (arrow === 'ArrowDown') return keys[at + 1] ?? null
  if (arrow === 'Home') return keys[0] ?? null
  if (arrow === 'End') return keys.at(-1) ?? null
  const aside = new Set(order[column + (arrow === 'ArrowLeft' ? -1 : 1)])
  const linked = new Set<string>()
  for (const { service, stack, networks, places } of topology.services) {
    const own = keyOf({ kind: 'service', id: service.name })
    const ends = [
      own,
      keyOf({ kind: 'stack', id: idOfGroup(stack) }),
      ...networks.map(({ name }) => keyOf({ kind: 'network', id: name })),
      ...[...places.keys()].map((id) => keyOf({ kind: 'node', id })),
    ]
    if (ends.includes(from)) for (const end of ends) if (aside.has(end)) linked.add(end)
  }
  const middle = middles.get(from) ?? 0
  const distance = (key: string): number => Math.abs((middles.get(key) ?? 0) - middle)
  return [...linked].sort((a, b) => distance(a) - distance(b))[0] ?? null
}
