// Shows running and desired replicas as a small bar and as text. The text is needed for accessibility,
// because the bar deliberately has low contrast (below 3:1).
import classes from './ReplicaBar.module.css'

export interface ReplicaBarProps {
  readonly running: number
  readonly desired: number
  /** The noun that screen readers announce after the numbers, such as `tasks`. Defaults to `replicas`. */
  readonly noun?: string
}

const WIDTH_PX = 64
const GAP_PX = 2

/** Shows one segment per replica. With more than 8 replicas, shows a continuous bar instead. */
export function ReplicaBar({ running, desired, noun = 'replicas' }: ReplicaBarProps) {
  const segment = Math.floor((WIDTH_PX + GAP_PX) / desired)
  const isShort = running < desired
  return (
    <span className={classes.replicas}>
      <span className={classes.bar} aria-hidden="true" data-short={isShort || undefined}>
        {desired === 0 ? (
          <span className={classes.track} />
        ) : desired <= 8 && running === desired ? (
          // Usually all replicas are running. Draw that case with one element, to keep long lists fast.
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
