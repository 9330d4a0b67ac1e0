// A stacked bar of task phases, used if there are too many tasks to draw one hexagon for each.
import { phaseOrder, phaseSummary, type PhaseCounts } from './taskPhases.ts'
import classes from '../chart/Honeycomb.module.css'

export interface PhaseBarProps {
  readonly counts: PhaseCounts
  readonly label: string
}

export function PhaseBar({ counts, label }: PhaseBarProps) {
  return (
    <div
      role="img"
      aria-label={`${label}: ${phaseSummary(counts)}`}
      className={classes.bar}
      title={phaseSummary(counts)}
    >
      {phaseOrder.map((phase) => {
        const count = counts[phase] ?? 0
        return count === 0 ? null : (
          <span key={phase} data-phase={phase} className={classes.part} style={{ flexGrow: count }} />
        )
      })}
    </div>
  )
}
