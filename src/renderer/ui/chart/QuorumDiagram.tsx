// Shows the quorum as one hexagon per manager. The leader's hexagon is filled.
import { useNavigate } from 'react-router'
import { hexagonPath } from './hexagon.ts'
import classes from './QuorumDiagram.module.css'

export interface QuorumManager {
  readonly id: string
  readonly name: string
  readonly leader: boolean
  readonly reachable: boolean
  /** A second line of text, such as `2 ms`. Not shown for the leader or for unreachable managers. */
  readonly note?: string
}

export interface QuorumDiagramProps {
  readonly managers: readonly QuorumManager[]
  /** Returns the URL that opens when a manager's hexagon is clicked. */
  readonly href?: (manager: QuorumManager) => string
}

const RADIUS_PX = 27
const STEP_X_PX = Math.sqrt(3) * RADIUS_PX + 3
const STEP_Y_PX = RADIUS_PX * 1.5 + 2.6

/** The leader comes first, in the top row. */
export function QuorumDiagram({ managers, href }: QuorumDiagramProps) {
  const navigate = useNavigate()
  const ordered = [...managers].sort((a, b) => Number(b.leader) - Number(a.leader))
  const rows = getRowSizes(ordered.length)
  const widest = Math.max(...rows, 1)
  const width = widest * STEP_X_PX + 2
  const height = (rows.length - 1) * STEP_Y_PX + 2 * RADIUS_PX + 2
  const unreachableCount = ordered.filter((manager) => !manager.reachable).length
  return (
    <svg
      className={classes.quorum}
      role="img"
      aria-label={`${ordered.length} ${ordered.length === 1 ? 'manager' : 'managers'}, ${ordered.length - unreachableCount} of them reachable`}
      width={width}
      height={height}
    >
      {rows.flatMap((length, row) =>
        Array.from({ length }, (_, column) => {
          const manager = ordered[rows.slice(0, row).reduce((index, size) => index + size, column)]
          if (manager === undefined) return null
          const x = width / 2 + (column - (length - 1) / 2) * STEP_X_PX
          const y = RADIUS_PX + 1 + row * STEP_Y_PX
          const page = href?.(manager)
          return (
            <g
              key={manager.id}
              className={classes.manager}
              data-leader={manager.leader || undefined}
              data-lost={!manager.reachable || undefined}
              data-href={page}
              data-clickable={page !== undefined || undefined}
              onClick={page === undefined ? undefined : () => void navigate(page)}
            >
              <title>{manager.name}</title>
              <path d={hexagonPath(x, y, RADIUS_PX - 1)} />
              <text x={x} y={y - 1} textAnchor="middle" className={classes.name}>
                {truncateName(manager.name)}
              </text>
              <text x={x} y={y + 11} textAnchor="middle" className={classes.note}>
                {manager.reachable ? (manager.leader ? 'leader' : (manager.note ?? 'follower')) : 'lost'}
              </text>
            </g>
          )
        }),
      )}
    </svg>
  )
}

/** Returns the number of hexagons in each row, top row first. For example, 5 managers give [2, 3]. */
function getRowSizes(count: number): readonly number[] {
  if (count <= 2) return [count]
  if (count > 9)
    return [Math.floor(count / 3), Math.ceil(count / 3), count - Math.floor(count / 3) - Math.ceil(count / 3)]
  const top = Math.floor(count / 2)
  return [top, count - top]
}

/** Truncates a name to the six characters that fit in a hexagon. */
const truncateName = (name: string): string => (name.length > 6 ? `${name.slice(0, 5)}…` : name)
