// A status badge with a tinted background. Use it only next to an object's title, or to mark a placement rule
// that is not met.
import type { ReactNode } from 'react'
import type { Status } from './status.ts'
import { StatusGlyph } from './StatusGlyph.tsx'
import classes from './Pill.module.css'

export interface PillProps {
  readonly status: Status
  readonly children: ReactNode
}

export function Pill({ status, children }: PillProps) {
  return (
    <span className={classes.pill} data-status={status}>
      <StatusGlyph status={status} size={12} />
      {children}
    </span>
  )
}
