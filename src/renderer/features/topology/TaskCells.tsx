// Draws tasks as hexagons and highlights the selected tasks.
import type { Task } from '#shared/model/swarm/task.ts'
import { HoneycombCell } from '#ui/chart/HoneycombCell.tsx'
import { layoutHoneycomb, hexagonPath } from '#ui/chart/hexagon.ts'
import type { MapHighlight } from './topology.ts'
import classes from './Topology.module.css'

/**
 * How a task relates to the selection. `chosen` is selected, `near` is related to the selection, and `other` is
 * unrelated. All tasks are `plain` if nothing is selected.
 */
type Emphasis = 'chosen' | 'near' | 'other' | 'plain'
const emphasisOrder: readonly Emphasis[] = ['chosen', 'near', 'plain', 'other']

function emphasisOf({ serviceId, nodeId }: Task, focus: MapHighlight | null): Emphasis {
  if (focus === null) return 'plain'
  const isRelated = focus.related.has(serviceId)
  if (!focus.chosen.has(serviceId)) return isRelated ? 'near' : 'other'
  return focus.onlyOnNodes === null || (nodeId !== null && focus.onlyOnNodes.has(nodeId)) ? 'chosen' : 'near'
}

export interface TaskCellsProps {
  readonly tasks: readonly Task[]
  readonly focus: MapHighlight | null
  /** The upper left corner, or the upper right corner if `fromRight` is set. */
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  readonly radius: number
  readonly fromRight?: boolean
}

/** If the hexagons do not fit even at the minimum radius of 3.4 px, a bar is drawn instead. */
export function TaskCells({ tasks, focus, x, y, width, height, radius, fromRight = false }: TaskCellsProps) {
  if (tasks.length === 0) return null
  const sizes = [radius, radius * 0.75, 4.4, 3.4].filter((size) => size <= radius)
  // Do not compute a layout if there are clearly too many hexagons for the available space.
  const isTooMany = tasks.length > (width / 6) * Math.max(1, height / 5)
  const bestFit = (isTooMany ? [] : sizes)
    .map((size) => ({ size, layout: layoutHoneycomb(tasks.length, size, width) }))
    .find(({ layout }) => layout.height <= height + 3 && layout.width <= width + 1)
  if (bestFit === undefined)
    return <Bar tasks={tasks} focus={focus} x={x} y={y + height / 2 - 3} width={width} />
  const { size, layout } = bestFit
  const left = fromRight ? x - layout.width : x
  const top = y + (height - layout.height) / 2
  return (
    <g aria-hidden="true">
      {tasks.map((task, index) => {
        const center = layout.centers[index]
        if (center === undefined) return null
        const position = { x: left + center.x, y: top + center.y }
        const emphasis = emphasisOf(task, focus)
        if (task.phase !== 'running')
          return (
            <HoneycombCell key={task.id} phase={task.phase} x={position.x} y={position.y} radius={size} />
          )
        return (
          <path
            key={task.id}
            className={classes.cell}
            data-weight={emphasis}
            d={hexagonPath(position.x, position.y, size)}
          />
        )
      })}
    </g>
  )
}

function Bar({ tasks, focus, x, y, width }: Pick<TaskCellsProps, 'tasks' | 'focus' | 'x' | 'y' | 'width'>) {
  const tasksByEmphasis =
    focus === null ? new Map([['plain', tasks]]) : Map.groupBy(tasks, (task) => emphasisOf(task, focus))
  const widths = emphasisOrder.map(
    (emphasis) => (width * (tasksByEmphasis.get(emphasis)?.length ?? 0)) / tasks.length,
  )
  return (
    <g aria-hidden="true">
      {emphasisOrder.map((emphasis, index) => {
        const segmentWidth = widths[index] ?? 0
        if (segmentWidth === 0) return null
        const from = x + widths.slice(0, index).reduce((sum, each) => sum + each, 0)
        return (
          <rect
            key={emphasis}
            className={classes.cell}
            data-weight={emphasis}
            x={from}
            y={y}
            width={Math.max(1, segmentWidth - 1)}
            height={6}
          />
        )
      })}
    </g>
  )
}
