// A status icon with a label. Healthy states use neutral text so that other states stand out.
import type { ReactNode } from 'react'
import type { Status } from './status.ts'
import { StatusGlyph } from './StatusGlyph.tsx'
import classes from './StatusLabel.module.css'

export interface StatusLabelProps {
  readonly status: Status
  readonly children: ReactNode
  readonly size?: number
  /** If true, the label is colored even for the `ok` status, for example next to a heading. */
  readonly strong?: boolean
  /** If true, a long label wraps instead of being truncated. */
  readonly wrap?: boolean
}

export function StatusLabel({ status, children, size = 14, strong = false, wrap = false }: StatusLabelProps) {
  return (
    <span className={classes.word} data-status={status} data-strong={strong || undefined}>
      <StatusGlyph status={status} size={size} />
      <span className={classes.text} data-wrap={wrap || undefined}>
        {children}
      </span>
    </span>
  )
}
