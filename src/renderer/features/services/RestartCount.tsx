// The number of unplanned restarts. Zero is shown as a dash.
import { Dash } from '#ui/Dash.tsx'

export interface RestartCountProps {
  readonly count: number
  /** True if `count` is a lower bound, because Swarm keeps only a limited task history. */
  readonly isAtLeast?: boolean
}

export function RestartCount({ count, isAtLeast = false }: RestartCountProps) {
  if (count === 0) return <Dash label="no restarts" />
  if (!isAtLeast) return <>{count}</>
  return (
    <span
      title={`At least ${count}. Swarm keeps only recent task history, so the real count may be higher.`}
    >{`≥ ${count}`}</span>
  )
}
