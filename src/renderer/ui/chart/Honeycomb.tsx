// Draws one hexagon per task. With more than 200 tasks, draws a stacked bar of task phases instead.
import { useElementSize } from '@mantine/hooks'
import { useNavigate } from 'react-router'
import type { TaskPhase } from '#shared/model/swarm/task.ts'
import { HoneycombCell } from './HoneycombCell.tsx'
import { layoutHoneycomb, hexagonPath } from './hexagon.ts'
import { PhaseBar } from '../status/PhaseBar.tsx'
import { countPhases, phaseSummary } from '../status/taskPhases.ts'
import classes from './Honeycomb.module.css'

export interface HoneycombTask {
  readonly id: string
  readonly name: string
  readonly phase: TaskPhase
}

export interface HoneycombProps<Task> {
  readonly tasks: readonly Task[]
  /** The tooltip. Defaults to the task name. */
  readonly tip?: (task: Task) => string
  /** The hexagon radius in pixels. */
  readonly radius?: number
  /** The available width in pixels. Defaults to the measured width of the component. */
  readonly width?: number
  /** The accessible name, such as `Tasks of node4`. */
  readonly label: string
  /**
   * Returns the URL that opens when a task's hexagon is clicked. Hexagons are not focusable, so keyboard users
   * reach these pages through the lists next to them.
   */
  readonly href?: (task: Task) => string | undefined
}

export function Honeycomb<Task extends HoneycombTask>({
  tasks,
  tip,
  radius = 9.2,
  width,
  label,
  href,
}: HoneycombProps<Task>) {
  const navigate = useNavigate()
  const { ref, width: measured } = useElementSize()
  const available = width ?? (measured || 200)
  if (tasks.length > 200) return <PhaseBar counts={countPhases(tasks)} label={label} />

  const size = tasks.length > 60 ? Math.min(radius, 5) : radius
  const layout = layoutHoneycomb(tasks.length, size, available)
  return (
    <div ref={width === undefined ? ref : undefined} className={classes.comb}>
      {tasks.length > 0 && (
        <svg
          role="img"
          aria-label={`${label}: ${phaseSummary(countPhases(tasks))}`}
          width={layout.width}
          height={layout.height}
        >
          {tasks.map((task, index) => {
            const center = layout.centers[index]
            if (center === undefined) return null
            const name = tip?.(task) ?? task.name
            const page = href?.(task)
            return (
              <g
                key={task.id}
                data-task={name}
                data-href={page}
                className={page === undefined ? undefined : classes.clickable}
                onClick={page === undefined ? undefined : () => void navigate(page)}
              >
                <title>{name}</title>
                <HoneycombCell phase={task.phase} x={center.x} y={center.y} radius={size} />
                <path className={classes.target} d={hexagonPath(center.x, center.y, size)} />
              </g>
            )
          })}
        </svg>
      )}
    </div>
  )
}
