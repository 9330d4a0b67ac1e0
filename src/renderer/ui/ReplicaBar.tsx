// A small bar of running versus desired replicas. The bar has low contrast by design (below 3:1), so the count is
// always shown as text too.
import classes from './ReplicaBar.module.css'

export interface ReplicaBarProps {
  readonly running: number
  readonly desired: number
  /** What is counted, for screen readers: `replicas` (default) or `tasks`. */
  readonly noun?: string
}

const WIDTH_PX = 64
const GAP_PX = 2

/** Shows one segment per replica for up to 8 replicas, and a continuous bar above that. */
export function ReplicaBar({ running, desired, noun = 'replicas' }: ReplicaBarProps) {
  const segment = Math.floor((WIDTH_PX + GAP_PX) / desired)
  const isShort = running < desired
  return (
    <span className={classes.replicas}>
      <span className={classes.bar} aria-hidden="true" data-short={isShort || undefined}>
        {desired === 0 ? (
          <span className={classes.track} />
        ) : desired <= 8 && running === desired ? (
          // Use a single element in the common case, because lists render many of these bars.
          <span
            className={classes.whole}
            style={{ width: segment * desired - GAP_PX, backgroundSize: segment }}
          />
        ) : desired <= 8 ? (
          Array.from({ length: desired }, (_, index) => (
            <span key={index} className={index < running ? classes.segment : classes.missing} />
          ))
        ) : (
          <span className={classes.track}>
            <span
              className={classes.fill}
              style={{ width: `${Math.min(100, (running / desired) * 100)}%` }}
            />
          </span>
        )}
      </span>
      <span className={classes.count} aria-label={`${running} of ${desired} ${noun}`} role="img">
        <b>{running}</b>/{desired}
      </span>
    </span>
  )
}
