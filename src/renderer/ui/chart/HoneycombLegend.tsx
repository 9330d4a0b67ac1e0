// The legend for the task hexagons, with the number of tasks in each phase. Shown in the panel header.
import { HoneycombCell } from './HoneycombCell.tsx'
import { formatCount } from '../format.ts'
import { phaseOrder, type PhaseCounts } from '../status/taskPhases.ts'
import { phaseLabels } from '../status/status.ts'
import classes from './Honeycomb.module.css'

export interface HoneycombLegendProps {
  readonly counts: PhaseCounts
}

export function HoneycombLegend({ counts }: HoneycombLegendProps) {
  return (
    <ul className={classes.legend}>
      {phaseOrder.map((phase) => {
        const count = counts[phase] ?? 0
        if (count === 0) return null
        return (
          <li key={phase}>
            <svg width="14" height="16" aria-hidden="true">
              <HoneycombCell phase={phase} x={7} y={8} radius={7.1} />
            </svg>
            {phaseLabels[phase].word} {formatCount(count)}
          </li>
        )
      })}
    </ul>
  )
}
