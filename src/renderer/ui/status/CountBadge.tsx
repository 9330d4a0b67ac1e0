import classes from './CountBadge.module.css'

interface CountBadgeProps {
  readonly count: number
  readonly isCritical: boolean
  /** Places the badge on the top right corner of its positioned parent. */
  readonly isOnCorner?: boolean | undefined
}

/** A number of problems. It is hidden from screen readers, so its link or button must state the number. */
export function CountBadge({ count, isCritical, isOnCorner }: CountBadgeProps) {
  if (count === 0) return null
  return (
    <span
      className={classes.badge}
      data-critical={isCritical || undefined}
      data-corner={isOnCorner}
      aria-hidden
    >
      {count > 999 ? '999+' : count}
    </span>
  )
}
