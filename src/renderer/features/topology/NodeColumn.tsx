// Draws the node column of the topology map. Each node is a card with its tasks and resource usage. If the
// cards do not fit, each node is a compact row.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { formatBytes, formatCores, formatCount, formatPlural } from '#ui/format.ts'
import { getUsageLevel } from '#ui/status/UsageBar.tsx'
import { nodeStatus } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { formatNoTasks } from '../nodeConnections/nodeHelpers.ts'
import { formatPercent, nodePercent } from '../metrics/formatMetrics.ts'
import { useWarningThresholds } from '../metrics/useWarningThresholds.ts'
import { TaskCells } from './TaskCells.tsx'
import type { NodeGroup, Row } from './layout.ts'
import { Chevron, Glyph, isHealthyStatus, Item, type MapContext } from './mapItem.tsx'
import { fitText } from './fitText.ts'
import { zoneOf, type MapHighlight, type Topology } from './topology.ts'
import classes from './Topology.module.css'

export function NodePanel({ group, ...mapContext }: MapContext & { readonly group: NodeGroup }) {
  const { layout, item, topology } = mapContext
  const { x, width, style } = layout.nodes
  const { header, nodes, zone } = group
  const findNode = (row: Row): SwarmNode | undefined => topology.nodes.find(({ id }) => id === row.id)
  if (style === 'cards') {
    return nodes.map((row) => (
      <Item key={row.id} {...item(row)} x={x} width={width} label={nodeLabel(row, findNode(row), topology)}>
        <NodeCard row={row} node={findNode(row)} {...mapContext} />
      </Item>
    ))
  }
  return (
    <g role="group" aria-label={zone === '' ? 'Nodes' : zone}>
      <rect
        className={classes.box}
        data-state="plain"
        x={x}
        y={group.y}
        width={width}
        height={group.height}
        rx={6}
      />
      {header !== null && (
        <Item {...item(header)} x={x} width={width} label={zone === '' ? 'No zone' : zone}>
          <ZoneHead head={header} isOpen={nodes.length > 0} {...mapContext} />
        </Item>
      )}
      {nodes.map((row, index) => (
        <Item key={row.id} {...item(row)} x={x} width={width} label={nodeLabel(row, findNode(row), topology)}>
          <NodeLine
            row={row}
            node={findNode(row)}
            zone={index === 0 && header === null ? zone : ''}
            {...mapContext}
          />
        </Item>
      ))}
    </g>
  )
}

function nodeLabel({ id, name }: Row, node: SwarmNode | undefined, { tasksByNode }: Topology): string {
  const word = node === undefined ? 'removed' : nodeStatus(node).word.toLowerCase()
  return `${name}, ${word}, ${formatPlural(tasksByNode.get(id)?.length ?? 0, 'task')}`
}

interface NodeProps extends MapContext {
  readonly row: Row
  readonly node: SwarmNode | undefined
}

function nodeState(
  node: SwarmNode | undefined,
  focus: MapHighlight | null,
): 'gone' | 'bad' | 'plain' | 'chosen' | 'other' {
  if (node === undefined) return 'gone'
  if (nodeStatus(node).status === 'bad') return 'bad'
  if (focus === null || focus.nodes.size === 0) return 'plain'
  return focus.nodes.has(node.id) ? 'chosen' : 'other'
}

const roleOf = ({ manager, role }: SwarmNode): string =>
  manager?.leader === true ? 'Leader' : role === 'manager' ? 'Manager' : 'Worker'

function NodeCard({ row, node, topology, layout, focus }: NodeProps) {
  const { x, width } = layout.nodes
  const tasks = topology.tasksByNode.get(row.id) ?? []
  const state = nodeState(node, focus)
  const isTall = row.height >= 62
  // Reserve enough width for the CPU and memory text, so that it does not overlap the task hexagons.
  const textWidth = Math.max(width * 0.39, 136)
  const name = fitText(row.name, textWidth - 34, 13, 600, 'middle')
  const status = node === undefined ? null : nodeStatus(node)
  const top = row.y + (isTall ? row.height / 2 - 13 : row.height / 2 - 3)
  // If exactly one service is selected, label this node with the names of that service's tasks.
  const selectedTasks =
    focus !== null && focus.onlyOnNodes === null && focus.chosen.size === 1
      ? tasks.filter(({ serviceId }) => focus.chosen.has(serviceId))
      : []
  const hasNames = selectedTasks.length > 0 && isTall
  const cellsHeight = row.height - 16 - (hasNames ? 14 : 0)
  return (
    <>
      <rect
        className={classes.box}
        data-state={state === 'other' ? 'plain' : state}
        data-node
        x={x}
        y={row.y}
        width={width}
        height={row.height}
        rx={6}
      />
      <text className={classes.name} x={x + 12} y={top} data-state={state === 'gone' ? 'gone' : 'plain'}>
        {name}
      </text>
      {status !== null && status.status !== 'ok' && (
        <g transform={`translate(${x + textWidth - 18} ${top - 11})`}>
          <StatusGlyph status={status.status} size={13} />
        </g>
      )}
      <text className={classes.note} x={x + 12} y={top + 16}>
        {fitText(
          node === undefined
            ? 'Removed'
            : `${status?.status === 'ok' ? roleOf(node) : (status?.word ?? '')}, ${formatCores(node.nanoCpus)}`,
          textWidth - 16,
          12,
          400,
        )}
      </text>
      {isTall && node !== undefined && (
        <NodeLoad node={node} x={x + 12} y={top + 32} isNarrow={textWidth < 146} />
      )}
      <TaskCells
        tasks={tasks}
        focus={focus}
        x={x + textWidth}
        y={row.y + 8}
        width={width - textWidth - 12}
        height={cellsHeight}
        radius={8.6}
      />
      {tasks.length === 0 && (
        <text className={classes.note} x={x + textWidth} y={row.y + row.height / 2 + 4}>
          {node === undefined ? 'No tasks' : formatNoTasks(node)}
        </text>
      )}
      {hasNames && (
        <text className={classes.taskNames} x={x + textWidth + 1} y={row.y + row.height - 9}>
          {fitText(
            selectedTasks.map(({ name: full }) => withoutStack(full)).join(', '),
            width - textWidth - 14,
            11,
            600,
          )}
        </text>
      )}
    </>
  )
}

/**
 * Shows the node's current usage, or its total memory if metrics are unavailable. The metrics subscription is
 * in this component, so that updates do not rerender the whole map.
 */
function NodeLoad({
  node,
  x,
  y,
  isNarrow,
}: {
  readonly node: SwarmNode
  readonly x: number
  readonly y: number
  readonly isNarrow: boolean
}) {
  const metrics = useMetrics().nodes.get(node.id)
  const warnAt = useWarningThresholds(node.id)
  const usages = (['cpu', 'memory'] as const).flatMap((of) => {
    const percent = metrics === undefined ? null : nodePercent(metrics, of)
    return percent === null ? [] : [{ of, percent }]
  })
  return (
    <text className={classes.note} x={x} y={y}>
      {usages.length === 0 && `${formatBytes(node.memoryBytes)} of memory`}
      {usages.map(({ of, percent }, index) => (
        <tspan key={of} dx={index === 0 ? 0 : isNarrow ? 5 : 8}>
          {of === 'cpu' ? 'CPU ' : isNarrow ? 'Mem ' : 'Memory '}
          <tspan className={classes.share} data-level={getUsageLevel(percent, warnAt[of])}>
            {formatPercent(percent)}
          </tspan>
        </tspan>
      ))}
    </text>
  )
}

/** Shortens a task name, such as `shop_api.3` to `api.3`. Also removes the node ID from a global task's name. */
const withoutStack = (name: string): string => name.replace(/^[^_.]*_/, '').replace(/\.[a-z0-9]{25}$/, '')

function NodeLine({ row, node, zone, topology, layout, focus }: NodeProps & { readonly zone: string }) {
  const { x, width } = layout.nodes
  const tasks = topology.tasksByNode.get(row.id) ?? []
  const state = nodeState(node, focus)
  const middle = row.y + row.height / 2
  const size = row.height < 18 ? 11 : 12
  const nameWidth = width * 0.25
  const status = node === undefined ? 'idle' : nodeStatus(node).status
  const isHealthy = isHealthyStatus(status)
  return (
    <>
      <rect
        className={classes.nodeLine}
        data-state={state}
        x={x + 1}
        y={row.y}
        width={width - 2}
        height={row.height}
      />
      <text
        className={classes.nodeName}
        data-state={state}
        style={{ fontSize: size }}
        x={x + 10}
        y={middle + size * 0.36}
      >
        {fitText(row.name, nameWidth - (isHealthy ? 12 : 30), size, state === 'chosen' ? 600 : 500, 'middle')}
      </text>
      {!isHealthy && <Glyph status={status} x={x + nameWidth - 14} y={middle} size={12} />}
      <TaskCells
        tasks={tasks}
        focus={focus}
        x={x + nameWidth + 4}
        y={row.y}
        width={width * 0.75 - 106}
        height={row.height}
        radius={4.6}
      />
      <text
        className={classes.count}
        style={{ fontSize: size }}
        textAnchor="end"
        x={x + width - 56}
        y={middle + size * 0.36}
      >
        {formatCount(tasks.length)}
      </text>
      {zone !== '' && (
        <text className={classes.note} textAnchor="end" x={x + width - 8} y={middle + 4}>
          {fitText(zone, 40, 11, 400)}
        </text>
      )}
    </>
  )
}

/** An empty array for joining task lists with `concat`, which is faster than `flatMap` for long lists. */
const noTasks: readonly Task[] = []

function ZoneHead({
  head,
  isOpen,
  topology,
  layout,
  focus,
}: MapContext & { readonly head: Row; readonly isOpen: boolean }) {
  const { x, width } = layout.nodes
  const middle = head.y + head.height / 2
  const nodes = topology.nodes.filter((node) => zoneOf(topology, node) === head.id)
  const tasks = noTasks.concat(...nodes.map(({ id }) => topology.tasksByNode.get(id) ?? []))
  const isBad = nodes.some((node) => nodeStatus(node).status === 'bad')
  const note = formatPlural(nodes.length, 'node')
  const afterNote = width * 0.29 + 6.2 * note.length + 6
  const cellsFrom = Math.max(width * 0.48, afterNote + (isBad ? 20 : 0))
  return (
    <>
      <rect className={classes.target} x={x} y={head.y} width={width} height={head.height} rx={6} />
      <Chevron x={x + 9} y={middle} isOpen={isOpen} />
      <text className={classes.name} data-state="plain" x={x + 24} y={middle + 4.5}>
        {fitText(head.name === '' ? 'No zone' : head.name, width * 0.25 - 20, 13, 600)}
      </text>
      <text className={classes.note} x={x + width * 0.29} y={middle + 4}>
        {note}
      </text>
      {isBad && <Glyph status="bad" x={x + afterNote} y={middle} />}
      <TaskCells
        tasks={tasks}
        focus={focus}
        x={x + cellsFrom}
        y={head.y}
        width={width - cellsFrom - 26 - 7.5 * Math.max(3, formatCount(tasks.length).length)}
        height={head.height}
        radius={4.6}
      />
      <text className={classes.count} textAnchor="end" x={x + width - 10} y={middle + 4}>
        {formatCount(tasks.length)}
      </text>
    </>
  )
}
