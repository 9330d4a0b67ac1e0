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
const FULL_BARS = Array.from({ length: 8 }, (_, index) => {
  const step = (WIDTH_PX + GAP_PX) / (index + 1)
  return `repeating-linear-gradient(90deg, var(--sd-cell) 0 ${step - GAP_PX}px, transparent 0 ${step}px)`
})

/** Shows one segment per replica. With more than 8 replicas, shows a continuous bar instead. */
export function ReplicaBar({ running, desired, noun = 'replicas' }: ReplicaBarProps) {
  const label = `${running} of ${desired} ${noun}`
  // Usually all replicas are running. Draw that bar as a background, to keep long lists fast.
  if (running === desired && desired > 0)
    return (
      <span
        className={classes.whole}
        style={{ backgroundImage: FULL_BARS[desired - 1] ?? FULL_BARS[0] }}
        aria-label={label}
        role="img"
      >
        <b>{running}</b>
        {`/${desired}`}
      </span>
    )
  const isShort = running < desired
  return (
    <span className={classes.replicas}>
      <span className={classes.bar} aria-hidden="true" data-short={isShort || undefined}>
        {desired === 0 ? (
          <span className={classes.track} />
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
      <span className={classes.count} aria-label={label} role="img">
        <b>{running}</b>/{desired}
      </span>
    </span>
  )
}
