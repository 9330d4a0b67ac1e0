// The number of unplanned restarts. Zero is shown as a dash.
import { Dash } from '../../ui/Dash.tsx'

export interface RestartsProps {
  readonly count: number
  /** Whether there may have been more: Swarm keeps only the latest tasks. */
  readonly isAtLeast?: boolean
}

export function Restarts({ count, isAtLeast = false }: RestartsProps) {
  if (count === 0) return <Dash label="no restarts" />
  if (!isAtLeast) return <>{count}</>
  return <span title={`At least ${count}: Swarm keeps only the latest tasks`}>{`≥ ${count}`}</span>
}
