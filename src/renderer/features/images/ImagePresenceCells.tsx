// Shows which nodes have an image, as one cell per node in a fixed order. Large clusters get only the count.
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { layoutHoneycomb, hexagonPath } from '#ui/chart/hexagon.ts'
import classes from './Images.module.css'

export interface NodeCellsProps {
  readonly nodes: readonly NodeReadStatus[]
  /** IDs of the nodes that have the image. */
  readonly on: ReadonlySet<string>
}

const MAX_CELLS = 12
const CELL_RADIUS_PX = 5.2

export function ImagePresenceCells({ nodes, on }: NodeCellsProps) {
  const names = nodes.filter(({ nodeId }) => on.has(nodeId)).map(({ hostname }) => hostname)
  const { width, height, centers } = layoutHoneycomb(nodes.length, CELL_RADIUS_PX, 1000)
  return (
    <span className={classes.nodes} title={names.join('\n')}>
      {nodes.length <= MAX_CELLS && (
        <svg width={width} height={height} aria-hidden="true">
          {nodes.map(({ nodeId }, index) => {
            const { x = 0, y = 0 } = centers[index] ?? {}
            return (
              <path
                key={nodeId}
                d={hexagonPath(x, y, CELL_RADIUS_PX)}
                className={classes.cell}
                data-on={on.has(nodeId) || undefined}
              />
            )
          })}
        </svg>
      )}
      {on.size} of {nodes.length}
    </span>
  )
}
