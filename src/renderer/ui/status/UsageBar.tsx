// A small, decorative usage bar. Always show the number next to it.
import classes from './UsageBar.module.css'

export interface UsageBarProps {
  /** 0 to 100. */
  readonly percent: number
  /** The percentage at which the bar turns amber. Above 95% it is red. */
  readonly warnAt: number
}

export function UsageBar({ percent, warnAt }: UsageBarProps) {
  return (
    <span
      className={classes.bar}
      aria-hidden="true"
      data-level={getUsageLevel(percent, warnAt)}
      style={{ backgroundSize: `${Math.round(Math.max(0, percent))}%` }}
    />
  )
}

export function getUsageLevel(percent: number, warnAt: number): 'bad' | 'warn' | undefined {
  if (percent > 95) return 'bad'
  return percent >= warnAt ? 'warn' : undefined
}
