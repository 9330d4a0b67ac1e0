// Draws networks, services and nodes in three columns, joined by lines.
// The map is a single tab stop. The arrow keys move within a column or to a connected item in the next column.
// Enter opens an item, and Esc clears the selection.
import { memo, useLayoutEffect, useMemo, useRef, type KeyboardEvent, type RefObject } from 'react'
import { formatCount, formatPlural } from '#ui/format.ts'
import { HEADER_HEIGHT_PX, cropToViewport, linesOf, findNeighbor, type Layout, type Row } from './layout.ts'
import { Item, countTasks, type MapContext, type ItemProps } from './mapItem.tsx'
import { NodePanel } from './NodeColumn.tsx'
import { Stack } from './ServiceColumn.tsx'
import { fitText } from './fitText.ts'
import { keyOf, type MapHighlight, type MapItemRef, type Topology } from './topology.ts'
import classes from './Topology.module.css'

export interface TopologyMapProps {
  readonly topology: Topology
  readonly layout: Layout
  /** `from` and `to` are the vertical range to render, in pixels. The range extends a little past the viewport. */
  readonly from: number
  readonly to: number
  readonly focus: MapHighlight | null
  readonly selected: MapItemRef | null
  readonly onSelect: (key: string | null) => void
  readonly onOpen: (key: string) => void
  readonly href: (key: string) => string | null
  readonly map: RefObject<SVGSVGElement | null>
}

/** Memoized because a large swarm has hundreds of rows. */
export const TopologyMap = memo(function TopologyMap(props: TopologyMapProps) {
  const { topology, layout, focus, selected, onSelect, onOpen, href, map } = props
  const selectedKey = selected === null ? null : keyOf(selected)
  const allKeys = layout.order.flat()
  const tabStop =
    selectedKey !== null && allKeys.includes(selectedKey) ? selectedKey : (layout.order[1]?.[0] ?? allKeys[0])
  const shouldMoveFocus = useRef(false)
  // After an arrow key changes the selection, focus the newly selected item.
  useLayoutEffect(() => {
    if (!shouldMoveFocus.current) return
    shouldMoveFocus.current = false
    const item = map.current?.querySelector<SVGGElement>('[tabindex="0"]')
    item?.focus()
    item?.scrollIntoView({ block: 'nearest' })
  })

  const onKeyDown = (event: KeyboardEvent<SVGSVGElement>) => {
    const key = event.target instanceof Element ? event.target.getAttribute('data-key') : null
    if (key === null || event.ctrlKey || event.metaKey || event.altKey) return
    switch (event.key) {
      case 'ArrowUp':
      case 'ArrowDown':
      case 'ArrowLeft':
      case 'ArrowRight':
      case 'Home':
      case 'End': {
        event.preventDefault()
        // If the focused item is not selected yet, select it instead of moving to a neighbor.
        const next = selectedKey === key ? findNeighbor(topology, layout, key, event.key) : key
        if (next === null || next === selectedKey) return
        shouldMoveFocus.current = true
        onSelect(next)
        return
      }
      case 'Enter':
        event.preventDefault()
        onOpen(key)
        return
      case ' ':
        event.preventDefault()
        onSelect(key)
        return
      case 'Escape':
        if (selectedKey === null) return
        event.preventDefault()
        onSelect(null)
    }
  }
  const item = (row: Row): ItemProps => ({
    row,
    isSelected: row.key !== null && row.key === selectedKey,
    isTabStop: row.key === tabStop,
    onSelect,
    onOpen,
    href,
  })
  const { stacks } = topology
  const maxStackTasks = useMemo(() => Math.max(1, ...[...stacks.values()].map(countTasks)), [stacks])
  const visible = cropToViewport(layout, props.from, props.to, tabStop)
  const mapContext: MapContext = { topology, layout, focus, item, maxStackTasks }
  const tasks = [...topology.tasksByNode.values()].reduce((sum, each) => sum + each.length, 0)
  return (
    <svg
      ref={map}
      className={classes.map}
      width={layout.width}
      height={layout.height}
      viewBox={`0 0 ${layout.width} ${layout.height}`}
      role="group"
      aria-label="Map of networks, services and nodes"
      onKeyDown={onKeyDown}
    >
      <ColumnHeader x={layout.networks.x} name="Networks" note={formatCount(topology.networks.length)} />
      <ColumnHeader
        x={layout.services.x}
        name="Services"
        note={`${formatCount(topology.services.length)} in ${formatPlural([...stacks.keys()].filter(Boolean).length, 'stack')}`}
      />
      <ColumnHeader
        x={layout.nodes.x}
        name="Nodes"
        note={`${formatCount(topology.nodes.length)} with ${formatPlural(tasks, 'task')}`}
      />
      {layout.nodes.style === 'rows' && layout.nodes.groups.every(({ header }) => header === null) && (
        <text
          className={classes.head}
          textAnchor="end"
          x={layout.nodes.x + layout.nodes.width - 56}
          y={HEADER_HEIGHT_PX - 13}
        >
          Tasks
        </text>
      )}
      <Lines {...mapContext} selected={selected} />
      <g role="listbox" aria-label="Networks">
        {visible.networks.rows.map((row) => (
          <NetworkBox key={row.id} row={row} {...mapContext} />
        ))}
      </g>
      <g role="listbox" aria-label="Services">
        {visible.services.stacks.map((stack) => (
          <Stack key={`${stack.stack} ${stack.y}`} box={stack} {...mapContext} />
        ))}
      </g>
      <g role="listbox" aria-label="Nodes">
        {visible.nodes.groups.map((group, index) => (
          <NodePanel key={`${group.zone} ${index}`} group={group} {...mapContext} />
        ))}
      </g>
    </svg>
  )
})

function ColumnHeader({
  x,
  name,
  note,
}: {
  readonly x: number
  readonly name: string
  readonly note: string
}) {
  return (
    <text x={x} y={HEADER_HEIGHT_PX - 13} className={classes.head}>
      <tspan className={classes.strong}>{name}</tspan> {note}
    </text>
  )
}

function Lines({ topology, layout, selected }: MapContext & { readonly selected: MapItemRef | null }) {
  const lines = useMemo(() => linesOf(topology, layout, selected), [topology, layout, selected])
  return (
    <g aria-hidden="true">
      {lines.map(({ key, path, strength, ends }) =>
        strength === 0 ? (
          <path key={key} className={classes.line} d={path} />
        ) : (
          <g key={key} className={classes.strongLine}>
            <path d={path} strokeWidth={Math.min(3.2, 1 + strength * 0.6)} />
            {ends.map(({ x, y }) => (
              <circle key={`${x} ${y}`} cx={x} cy={y} r={2.6} />
            ))}
          </g>
        ),
      )}
    </g>
  )
}

function NetworkBox({ row, topology, layout, focus, item }: MapContext & { readonly row: Row }) {
  const { x, width } = layout.networks
  const network = topology.networks.find(({ id }) => id === row.id)
  const services = topology.servicesByNetwork.get(row.id)?.length ?? 0
  const middle = row.y + row.height / 2
  const isTall = row.height >= 42
  const state =
    network === undefined
      ? 'gone'
      : focus === null
        ? 'plain'
        : focus.networks.has(row.id)
          ? 'chosen'
          : 'other'
  const published = new Set(
    (network?.ingress === true ? (topology.servicesByNetwork.get(row.id) ?? []) : []).flatMap(({ service }) =>
      service.ports.flatMap(({ mode, published: port, protocol }) =>
        mode === 'ingress' && port !== null ? [`${port}/${protocol}`] : [],
      ),
    ),
  ).size
  const detail =
    network?.ingress === true ? formatPlural(published, 'published port') : (network?.subnets[0] ?? '')
  const count = isTall ? formatPlural(services, 'service') : formatCount(services)
  return (
    <Item {...item(row)} x={x} width={width} label={`${row.name}, ${formatPlural(services, 'service')}`}>
      <rect
        className={classes.box}
        data-state={state}
        x={x}
        y={row.y}
        width={width}
        height={row.height}
        rx={6}
      />
      <text className={classes.name} data-state={state} x={x + 10} y={isTall ? middle - 4 : middle + 4.5}>
        {fitText(row.name, width - (isTall ? 20 : 52), 13, 600)}
      </text>
      {isTall && (
        <text className={network?.ingress === true ? classes.note : classes.mono} x={x + 10} y={middle + 13}>
          {fitText(detail, width - 84, 11, 450)}
        </text>
      )}
      {network !== undefined && (
        <text
          className={classes.note}
          textAnchor="end"
          x={x + width - 10}
          y={isTall ? middle + 13 : middle + 4}
        >
          {count}
        </text>
      )}
    </Item>
  )
}
