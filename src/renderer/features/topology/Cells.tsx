// Draws tasks as cells that are colored by the selection, or as a bar if there are too many.
import type { Task } from '../../../shared/model/task.ts'
import { CombCell } from '../../ui/CombCell.tsx'
import { combLayout, hexagonPath } from '../../ui/hexagon.ts'
import type { Focus } from './topology.ts'
import classes from './Topology.module.css'

/** `plain`: nothing is selected. */
type Weight = 'chosen' | 'near' | 'other' | 'plain'
const weights: readonly Weight[] = ['chosen', 'near', 'plain', 'other']

function weightOf({ serviceId, nodeId }: Task, focus: Focus | null): Weight {
  if (focus === null) return 'plain'
  const isNear = focus.near.has(serviceId)
  if (!focus.chosen.has(serviceId)) return isNear ? 'near' : 'other'
  return focus.only === null || (nodeId !== null && focus.only.has(nodeId)) ? 'chosen' : 'near'
}

export interface CellsProps {
  readonly tasks: readonly Task[]
  readonly focus: Focus | null
  /** The upper left corner, or the upper right corner if `fromRight` is set. */
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  readonly radius: number
  readonly fromRight?: boolean
}

/** Cells shrink to a radius of 3.4 px before they are replaced by a bar. */
export function Cells({ tasks, focus, x, y, width, height, radius, fromRight = false }: CellsProps) {
  if (tasks.length === 0) return null
  const sizes = [radius, radius * 0.75, 4.4, 3.4].filter((size) => size <= radius)
  // Skip the layout if the cells clearly cannot fit.
  const isCrowd = tasks.length > (width / 6) * Math.max(1, height / 5)
  const fitting = (isCrowd ? [] : sizes)
    .map((size) => ({ size, layout: combLayout(tasks.length, size, width) }))
    .find(({ layout }) => layout.height <= height + 3 && layout.width <= width + 1)
  if (fitting === undefined)
    return <Bar tasks={tasks} focus={focus} x={x} y={y + height / 2 - 3} width={width} />
  const { size, layout } = fitting
  const left = fromRight ? x - layout.width : x
  const top = y + (height - layout.height) / 2
  return (
    <g aria-hidden="true">
      {tasks.map((task, index) => {
        const centre = layout.centres[index]
        if (centre === undefined) return null
        const at = { x: left + centre.x, y: top + centre.y }
        const weight = weightOf(task, focus)
        if (task.phase !== 'running')
          return <CombCell key={task.id} phase={task.phase} x={at.x} y={at.y} radius={size} />
        return (
          <path
            key={task.id}
            className={classes.cell}
            data-weight={weight}
            d={hexagonPath(at.x, at.y, size)}
          />
        )
      })}
    </g>
  )
}

function Bar({ tasks, focus, x, y, width }: Pick<CellsProps, 'tasks' | 'focus' | 'x' | 'y' | 'width'>) {
  const counts =
    focus === null ? new Map([['plain', tasks]]) : Map.groupBy(tasks, (task) => weightOf(task, focus))
  const parts = weights.map((weight) => (width * (counts.get(weight)?.length ?? 0)) / tasks.length)
  return (
    <g aria-hidden="true">
      {weights.map((weight, index) => {
        const part = parts[index] ?? 0
        if (part === 0) return null
        const from = x + parts.slice(0, index).reduce((sum, each) => sum + each, 0)
        return (
          <rect
            key={weight}
            className={classes.cell}
            data-weight={weight}
            x={from}
            y={y}
            width={Math.max(1, part - 1)}
            height={6}
          />
        )
      })}
    </g>
  )
}
