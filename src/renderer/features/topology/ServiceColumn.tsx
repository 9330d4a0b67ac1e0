// Draws services in one box per stack. Stacks are collapsed if there are many services.
import { formatCount, formatPlural } from '#ui/format.ts'
import { serviceStatus } from '#ui/status/status.ts'
import { TaskCells } from './TaskCells.tsx'
import type { Row, StackBox } from './layout.ts'
import { Chevron, Glyph, isHealthyStatus, Item, countTasks, type MapContext } from './mapItem.tsx'
import { fitText } from './fitText.ts'
import type { MapHighlight, LinkedService } from './topology.ts'
import classes from './Topology.module.css'

/** Returns the width to reserve for the stack name, which is drawn to the left of the stack's services. */
const labelWidthOf = (width: number): number => (width < 300 ? 78 : 92)

export function Stack({ box, ...mapContext }: MapContext & { readonly box: StackBox }) {
  const { layout, topology, focus, item } = mapContext
  const { x, width } = layout.services
  const { header, services, stack, isOpen } = box
  const labelWidth = labelWidthOf(width)
  const rowX = header === null ? (stack === '' ? x + 6 : x + labelWidth) : x
  const members = topology.stacks.get(stack) ?? []
  return (
    <g role="group" aria-label={stack === '' ? 'No stack' : stack}>
      <rect
        className={classes.box}
        data-state="plain"
        x={x}
        y={box.y}
        width={width}
        height={box.height}
        rx={6}
      />
      {header === null ? (
        <text className={classes.stack} x={x + 10} y={box.y + (services[0]?.height ?? 20) / 2 + 4.5}>
          {fitText(stack, labelWidth - 16, 12, 600)}
        </text>
      ) : (
        <Item
          {...item(header)}
          x={x}
          width={width}
          label={`${stack === '' ? 'No stack' : stack}, ${formatPlural(members.length, 'service')}`}
        >
          <StackHead head={header} members={members} isOpen={isOpen} {...mapContext} />
        </Item>
      )}
      {services.map((row, index) => (
        <Item
          key={row.id}
          {...item(row)}
          x={rowX}
          width={x + width - rowX}
          label={serviceLabel(row, topology.servicesById.get(row.id))}
        >
          {(index > 0 || header !== null) && (
            <line
              className={classes.rule}
              x1={rowX + (header === null ? 0 : 10)}
              x2={x + width}
              y1={row.y}
              y2={row.y}
            />
          )}
          <ServiceRow
            row={row}
            stack={stack}
            linked={topology.servicesById.get(row.id)}
            x={header === null ? rowX : x + 20}
            end={x + width}
            isSelected={item(row).isSelected}
            focus={focus}
          />
        </Item>
      ))}
    </g>
  )
}

const serviceLabel = ({ name }: Row, linked: LinkedService | undefined): string =>
  linked === undefined
    ? `${name}, removed`
    : `${name}, ${serviceStatus(linked.service).word.toLowerCase()}, ${formatPlural(linked.tasks.length, 'task')} on ${formatPlural(linked.taskCounts.size, 'node')}`

function StackHead({
  head,
  members,
  isOpen,
  layout,
  focus,
  maxStackTasks,
}: MapContext & {
  readonly head: Row
  readonly members: readonly LinkedService[]
  readonly isOpen: boolean
}) {
  const { x, width } = layout.services
  const middle = head.y + head.height / 2
  const tasks = countTasks(members)
  const barWidth = width * 0.33 - 46
  const worst = (['bad', 'warn'] as const).find((status) =>
    members.some(({ service }) => serviceStatus(service).status === status),
  )
  const isDimmed =
    focus !== null && !members.some(({ service: { id } }) => focus.chosen.has(id) || focus.related.has(id))
  return (
    <>
      <rect className={classes.target} x={x} y={head.y} width={width} height={head.height} rx={6} />
      <Chevron x={x + 9} y={middle} isOpen={isOpen} />
      <text className={classes.name} data-state={isDimmed ? 'other' : 'plain'} x={x + 24} y={middle + 4.5}>
        {fitText(head.name === '' ? 'No stack' : head.name, width * 0.36 - 24, 13, 600)}
      </text>
      <text className={classes.note} x={x + width * 0.38} y={middle + 4}>
        {formatPlural(members.length, 'service')}
      </text>
      {worst !== undefined && <Glyph status={worst} x={x + width * 0.61} y={middle} />}
      <TaskBar
        x={x + width * 0.67}
        y={middle - 3}
        width={(barWidth * tasks) / maxStackTasks}
        isDimmed={isDimmed}
      />
      <text className={classes.count} textAnchor="end" x={x + width - 10} y={middle + 4}>
        {formatCount(tasks)}
      </text>
    </>
  )
}

function TaskBar({
  x,
  y,
  width,
  isDimmed,
  isChosen = false,
}: {
  x: number
  y: number
  width: number
  isDimmed: boolean
  isChosen?: boolean
}) {
  if (width === 0) return null
  const weight = isChosen ? 'chosen' : isDimmed ? 'other' : 'near'
  return (
    <rect className={classes.cell} data-weight={weight} x={x} y={y} width={Math.max(2, width)} height={6} />
  )
}

interface ServiceRowProps {
  readonly row: Row
  readonly stack: string
  readonly linked: LinkedService | undefined
  readonly x: number
  readonly end: number
  readonly isSelected: boolean
  readonly focus: MapHighlight | null
}

function ServiceRow({ row, stack, linked, x, end, isSelected, focus }: ServiceRowProps) {
  const middle = row.y + row.height / 2
  const shortName =
    stack !== '' && row.name.startsWith(`${stack}_`) ? row.name.slice(stack.length + 1) : row.name
  const isChosen = focus?.chosen.has(row.id) === true
  const state =
    linked === undefined
      ? 'gone'
      : focus === null
        ? 'plain'
        : isChosen
          ? 'chosen'
          : focus.related.has(row.id)
            ? 'plain'
            : 'other'
  const availableWidth = end - x
  const tasks = linked?.tasks ?? []
  const showsCount = tasks.length > (availableWidth < 190 ? 6 : 10)
  const cellsWidth = tasks.length === 0 ? 60 : showsCount ? availableWidth * 0.44 : tasks.length * 10.4 + 6
  const { status, word } =
    linked === undefined ? ({ status: 'idle', word: 'Removed' } as const) : serviceStatus(linked.service)
  const glyphWidth = tasks.length === 0 || isHealthyStatus(status) ? 0 : 20
  return (
    <>
      <rect
        className={isSelected ? classes.box : classes.target}
        data-state={isSelected ? 'chosen' : undefined}
        x={x - 6}
        y={row.y + 0.5}
        width={end - x + 5}
        height={row.height - 1}
        rx={5}
      />
      <text className={classes.service} data-state={state} x={x + 4} y={middle + 4.5}>
        {fitText(shortName, availableWidth - cellsWidth - glyphWidth - 14, 13, 500)}
      </text>
      {glyphWidth > 0 && <Glyph status={status} x={end - cellsWidth - 20} y={middle} />}
      {tasks.length === 0 ? (
        <text className={classes.note} textAnchor="end" x={end - 8} y={middle + 4}>
          {word}
        </text>
      ) : showsCount ? (
        <>
          <TaskBar
            x={end - cellsWidth}
            y={middle - 3}
            width={Math.min(cellsWidth - 36, tasks.length * 1.6)}
            isDimmed={state === 'other'}
            isChosen={isChosen}
          />
          <text className={classes.count} textAnchor="end" x={end - 10} y={middle + 4}>
            {formatCount(tasks.length)}
          </text>
        </>
      ) : (
        <TaskCells
          tasks={tasks}
          focus={focus}
          x={end - 8}
          y={row.y}
          width={cellsWidth}
          height={row.height}
          radius={5.4}
          fromRight
        />
      )}
    </>
  )
}
