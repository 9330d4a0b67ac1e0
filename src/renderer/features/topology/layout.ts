// Computes the layout of the topology map in pixels. The three columns fill the available height.
// Rows shrink as the number of items grows. In a large swarm, stacks and zones are collapsed to one row each.
import { byName } from '#shared/text/naturalSort.ts'
import type { ItemOrder, StackSlots } from './itemOrder.ts'
import { idOfGroup, keyOf, zoneOf, type MapItemRef, type Topology } from './topology.ts'

/** With more services than this, stacks are collapsed. */
const MAX_EXPANDED_SERVICES = 30
/** With more services than this, only the selected item's lines are drawn, to keep the map readable. */
const MAX_SERVICES_WITH_LINES = 40

export interface Row {
  /** Identifies the item, as in `service:shop_api`. Null if the row is the placeholder for a removed item. */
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
  readonly header: Row | null
  readonly isOpen: boolean
  readonly services: readonly Row[]
}
/** Nodes that are drawn in the same box. `zone` is empty if the nodes are not grouped by zone. */
export interface NodeGroup {
  readonly zone: string
  readonly y: number
  readonly height: number
  /** Null if zones are not collapsible. */
  readonly header: Row | null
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
  /**
   * The Y coordinate of each item's center. A node in a collapsed zone gets the center of that zone. A service
   * in a collapsed stack has no entry.
   */
  readonly centerYs: ReadonlyMap<string, number>
  /** The item keys of each column, in the order in which the arrow keys visit them. */
  readonly order: readonly (readonly string[])[]
}

export interface LayoutOptions {
  readonly width: number
  readonly height: number
  readonly openStacks: ReadonlySet<string>
  readonly openZones: ReadonlySet<string>
}

const clamp = (value: number, low: number, high: number): number => Math.max(low, Math.min(high, value))
const MARGIN_PX = 16
export const HEADER_HEIGHT_PX = 36
const BOTTOM_MARGIN_PX = 8

export function layoutOf(topology: Topology, itemOrder: ItemOrder, options: LayoutOptions): Layout {
  const width = Math.max(options.width, 720)
  const space = Math.max(240, options.height - HEADER_HEIGHT_PX - BOTTOM_MARGIN_PX)
  const networkWidth = clamp(width * 0.163, 150, 230)
  const serviceWidth = clamp(width * 0.269, 240, 420)
  const gap = clamp(width * 0.092, 44, 160)
  const serviceX = MARGIN_PX + networkWidth + gap
  const nodeX = serviceX + serviceWidth + gap * 1.1
  const centerYs = new Map<string, number>()
  const networks = networkRows(topology, itemOrder, space)
  const stacks = stackBoxes(topology, itemOrder, space, options.openStacks)
  const nodes = nodeGroups(topology, itemOrder, space, options)
  for (const { key, y, height } of networks) if (key !== null) centerYs.set(key, y + height / 2)
  for (const { header, services } of stacks) {
    for (const row of services) centerYs.set(keyOf({ kind: 'service', id: row.name }), middleOf(row))
    if (header !== null) centerYs.set(keyOf({ kind: 'stack', id: idOfGroup(header.id) }), middleOf(header))
  }
  for (const { header, zone, nodes: rows } of nodes.groups) {
    for (const row of rows) centerYs.set(keyOf({ kind: 'node', id: row.id }), middleOf(row))
    if (header === null) continue
    if (header.key !== null) centerYs.set(header.key, middleOf(header))
    for (const node of topology.nodes) {
      const key = keyOf({ kind: 'node', id: node.id })
      if (zoneOf(topology, node) === zone && !centerYs.has(key)) centerYs.set(key, middleOf(header))
    }
  }
  const end = Math.max(
    ...networks.map(bottomOf),
    ...stacks.map(bottomOf),
    ...nodes.groups.map(bottomOf),
    HEADER_HEIGHT_PX + 100,
  )
  const keys = (rows: readonly (Row | null)[]): readonly string[] => rows.flatMap((row) => row?.key ?? [])
  return {
    width,
    height: Math.floor(end + BOTTOM_MARGIN_PX),
    networks: { x: MARGIN_PX, width: networkWidth, rows: networks },
    services: { x: serviceX, width: serviceWidth, stacks },
    nodes: { x: nodeX, width: width - MARGIN_PX - nodeX, ...nodes },
    hasLines: topology.services.length <= MAX_SERVICES_WITH_LINES,
    centerYs,
    order: [
      keys(networks),
      keys(stacks.flatMap(({ header, services }) => [header, ...services])),
      keys(nodes.groups.flatMap((group) => [group.header, ...group.nodes])),
    ],
  }
}

const middleOf = ({ y, height }: Pick<Row, 'y' | 'height'>): number => y + height / 2
const bottomOf = ({ y, height }: Pick<Row, 'y' | 'height'>): number => y + height

function networkRows(
  topology: Topology,
  { networks, initialCounts }: ItemOrder,
  space: number,
): readonly Row[] {
  const existing = new Set(topology.networks.map(({ id }) => id))
  const pitch = clamp((space + 8) / Math.max(1, initialCounts.networks), 26, 58)
  const spacing = pitch > 48 ? 9 : pitch > 30 ? 5 : 3
  return networks.map(({ id, name }, index) => ({
    key: existing.has(id) ? keyOf({ kind: 'network', id: name }) : null,
    id,
    name,
    y: HEADER_HEIGHT_PX + index * pitch,
    height: Math.min(pitch - spacing, 48),
  }))
}

function stackBoxes(
  topology: Topology,
  { stacks, initialCounts }: ItemOrder,
  space: number,
  open: ReadonlySet<string>,
): readonly StackBox[] {
  const isCollapsed = initialCounts.services > MAX_EXPANDED_SERVICES
  const spacing = isCollapsed ? 3 : 8
  const height = isCollapsed
    ? clamp((space + spacing) / Math.max(1, initialCounts.stacks) - spacing, 22, 26)
    : clamp((space - (initialCounts.stacks - 1) * spacing) / Math.max(1, initialCounts.services), 20, 28)
  let y = HEADER_HEIGHT_PX
  return stacks.map(({ stack, services }: StackSlots): StackBox => {
    const top = y
    const isOpen = !isCollapsed || open.has(stack)
    const header: Row | null = isCollapsed
      ? { key: keyOf({ kind: 'stack', id: idOfGroup(stack) }), id: stack, name: stack, y, height }
      : null
    if (header !== null) y += height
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
    const box = { stack, y: top, height: y - top, header, isOpen, services: rows }
    y += spacing
    return box
  })
}

function nodeGroups(
  topology: Topology,
  { nodes, initialCounts }: ItemOrder,
  space: number,
  { openZones }: LayoutOptions,
): Pick<Layout['nodes'], 'style' | 'groups'> {
  const nodesById = new Map(topology.nodes.map((node) => [node.id, node]))
  const row = (id: string, name: string, y: number, height: number): Row => ({
    key: nodesById.has(id) ? keyOf({ kind: 'node', id }) : null,
    id,
    name,
    y,
    height,
  })
  const pitch = (space + 8) / Math.max(1, initialCounts.nodes)
  if (pitch >= 44) {
    const height = Math.min(84, pitch - 8)
    return {
      style: 'cards',
      groups: nodes.map(({ id, name }, index) => {
        const y = HEADER_HEIGHT_PX + index * (height + 8)
        return { zone: '', y, height, header: null, nodes: [row(id, name, y, height)] }
      }),
    }
  }
  const zones = Map.groupBy(nodes, ({ id }) => {
    const node = nodesById.get(id)
    return node === undefined ? '' : zoneOf(topology, node)
  })
  const spacing = 8
  const totalSpacing = (zones.size - 1) * spacing
  const isCollapsed = zones.size > 1 && initialCounts.nodes * 14 + totalSpacing > space + 60
  const height = isCollapsed ? 16 : clamp((space - totalSpacing) / initialCounts.nodes, 14, 26)
  let y = HEADER_HEIGHT_PX
  const groups = [...zones]
    .sort(([a], [b]) => byName(a, b))
    .map(([zone, members]): NodeGroup => {
      const top = y
      const key = keyOf({ kind: 'zone', id: idOfGroup(zone) })
      const header: Row | null = isCollapsed ? { key, id: zone, name: zone, y, height: 26 } : null
      if (header !== null) y += header.height
      const rows =
        isCollapsed && !openZones.has(zone)
          ? []
          : members.map(({ id, name }) => {
              const result = row(id, name, y, height)
              y += height
              return result
            })
      const group = { zone, y: top, height: y - top, header, nodes: rows }
      y += spacing
      return group
    })
  return { style: 'rows', groups }
}

const VIRTUALIZE_ABOVE_PX = 4_000

/**
 * Drops the off-screen rows of a tall map.
 * @param tabStop the key of the row that Tab focuses. This row is never dropped, so the map stays focusable.
 */
export function cropToViewport(
  layout: Layout,
  from: number,
  to: number,
  tabStop: string | undefined,
): Layout {
  if (layout.height <= VIRTUALIZE_ABOVE_PX) return layout
  const isNear = ({ y, height }: Pick<Row, 'y' | 'height'>): boolean => y + height > from && y < to
  const isDrawn = (row: Row): boolean => isNear(row) || row.key === tabStop
  const { networks, services, nodes } = layout
  return {
    ...layout,
    networks: { ...networks, rows: networks.rows.filter(isDrawn) },
    services: {
      ...services,
      stacks: services.stacks.filter(
        (stack) => isNear(stack) || [stack.header, ...stack.services].some((row) => row?.key === tabStop),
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
  /** Higher values draw a thicker line. 0 draws a faint background line. */
  readonly strength: number
  readonly ends: readonly { readonly x: number; readonly y: number }[]
}

/**
 * Computes the lines between items. Lines between networks and services are faint. Lines of the selected item
 * are bold.
 */
export function linesOf(topology: Topology, layout: Layout, selected: MapItemRef | null): readonly Line[] {
  if (selected === null && !layout.hasLines) return []
  const { networks, services, nodes, centerYs } = layout
  const result = new Map<string, Line>()
  const draw = (from: MapItemRef, to: MapItemRef, strength: number): void => {
    const [y1, y2] = [centerYs.get(keyOf(from)), centerYs.get(keyOf(to))]
    if (y1 === undefined || y2 === undefined) return
    const x1 = from.kind === 'network' ? networks.x + networks.width : services.x + services.width
    const x2 = to.kind === 'node' ? nodes.x : services.x
    const key = `${strength > 0 ? 'strong' : 'faint'} ${x1} ${y1} ${y2}`
    const existingLine = result.get(key)
    const bend = (x2 - x1) / 2
    result.set(key, {
      key,
      path: `M${round(x1)} ${round(y1)}C${round(x1 + bend)} ${round(y1)} ${round(x2 - bend)} ${round(y2)} ${round(x2)} ${round(y2)}`,
      // Lines that end at the same collapsed stack or zone are merged into one thicker line.
      strength: strength === 0 ? 0 : strength + (existingLine?.strength ?? 0),
      ends: [
        { x: round(x1), y: round(y1) },
        { x: round(x2), y: round(y2) },
      ],
    })
  }
  const isSelected = (kind: MapItemRef['kind'], id: string): boolean =>
    selected?.kind === kind && selected.id === id
  for (const linked of topology.services) {
    const { service, stack, networks: serviceNetworks } = linked
    const serviceRef: MapItemRef = { kind: 'service', id: service.name }
    const anchor: MapItemRef = centerYs.has(keyOf(serviceRef))
      ? serviceRef
      : { kind: 'stack', id: idOfGroup(stack) }
    const isChosen = isSelected('service', service.name) || isSelected('stack', idOfGroup(stack))
    for (const { name } of serviceNetworks) {
      const network: MapItemRef = { kind: 'network', id: name }
      if (layout.hasLines) draw(network, anchor, 0)
      if (isChosen || isSelected('network', name)) draw(network, anchor, 1)
    }
    if (
      isSelected('service', service.name) ||
      linked.tasks.some(({ nodeId }) => isSelected('node', nodeId ?? ''))
    )
      for (const [id, tasks] of linked.taskCounts)
        if (isSelected('service', service.name) || isSelected('node', id))
          draw(anchor, { kind: 'node', id }, tasks)
  }
  return [...result.values()].sort((a, b) => a.strength - b.strength)
}
const round = (value: number): number => Math.round(value * 10) / 10

/**
 * Returns the item that a key press moves to. Up and Down stay within the column. Left and Right go to the
 * nearest connected item in the adjacent column.
 */
export function findNeighbor(
  topology: Topology,
  { order, centerYs }: Layout,
  from: string,
  arrow: 'ArrowUp' | 'ArrowDown' | 'ArrowLeft' | 'ArrowRight' | 'Home' | 'End',
): string | null {
  const column = order.findIndex((keys) => keys.includes(from))
  const keys = order[column] ?? []
  const index = keys.indexOf(from)
  if (arrow === 'ArrowUp') return keys[index - 1] ?? null
  if (arrow === 'ArrowDown') return keys[index + 1] ?? null
  if (arrow === 'Home') return keys[0] ?? null
  if (arrow === 'End') return keys.at(-1) ?? null
  const adjacent = new Set(order[column + (arrow === 'ArrowLeft' ? -1 : 1)])
  const linked = new Set<string>()
  for (const { service, stack, networks, taskCounts } of topology.services) {
    const serviceKey = keyOf({ kind: 'service', id: service.name })
    const ends = [
      serviceKey,
      keyOf({ kind: 'stack', id: idOfGroup(stack) }),
      ...networks.map(({ name }) => keyOf({ kind: 'network', id: name })),
      ...[...taskCounts.keys()].map((id) => keyOf({ kind: 'node', id })),
    ]
    if (ends.includes(from)) for (const end of ends) if (adjacent.has(end)) linked.add(end)
  }
  const middle = centerYs.get(from) ?? 0
  const distance = (key: string): number => Math.abs((centerYs.get(key) ?? 0) - middle)
  return [...linked].sort((a, b) => distance(a) - distance(b))[0] ?? null
}
