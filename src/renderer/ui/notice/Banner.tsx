// A status message above the page.
import type { ReactNode } from 'react'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import type { Status } from '../status/status.ts'
import classes from './Banner.module.css'

export interface BannerProps {
  readonly status: Status
  readonly children: ReactNode
  /** Secondary text, such as an error message. It is truncated to one line. */
  readonly detail?: string
  readonly actions?: ReactNode
}

export function Banner({ status, children, detail, actions }: BannerProps) {
  return (
    <div className={classes.banner} data-status={status} role="status">
      <StatusGlyph status={status} size={15} />
      <div className={classes.text}>
        {children}
        {detail !== undefined && (
          <span className={classes.detail} title={detail}>
            {detail}
          </span>
        )}
      </div>
      {actions}
    </div>
  )
}
