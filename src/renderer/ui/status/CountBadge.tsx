import classes from './CountBadge.module.css'

interface CountBadgeProps {
  readonly count: number
  readonly isCritical: boolean
}

/** A number of problems, on its parent's corner. Screen readers skip it, so the parent must state the number. */
export function CountBadge({ count, isCritical }: CountBadgeProps) {
  if (count === 0) return null
  return (
    <span className={classes.badge} data-critical={isCritical || undefined} aria-hidden>
      {count > 999 ? '999+' : count}
    </span>
  )
}
