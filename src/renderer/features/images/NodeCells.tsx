// Shows which nodes have an image, as one cell per node in a fixed order. Large clusters get only the count.
import type { NodeReading } from '../../../shared/model/volume.ts'
import { combLayout, hexagonPath } from '../../ui/hexagon.ts'
import classes from './Images.module.css'

export interface NodeCellsProps {
  readonly nodes: readonly NodeReading[]
  /** IDs of the nodes that have the image. */
  readonly on: ReadonlySet<string>
}

const mostCells = 12
const radius = 5.2

export function NodeCells({ nodes, on }: NodeCellsProps) {
  const names = nodes.filter(({ nodeId }) => on.has(nodeId)).map(({ hostname }) => hostname)
  const { width, height, centres } = combLayout(nodes.length, radius, 1000)
  return (
    <span className={classes.nodes} title={names.join('\n')}>
      {nodes.length <= mostCells && (
        <svg width={width} height={height} aria-hidden="true">
          {nodes.map(({ nodeId }, index) => {
            const { x = 0, y = 0 } = centres[index] ?? {}
            return (
              <path
                key={nodeId}
                d={hexagonPath(x, y, radius)}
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
