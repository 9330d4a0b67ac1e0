// A notice that asks the user for a decision. It describes the situation, its consequences and possible actions.
// It is not meant for errors.
import type { ReactNode } from 'react'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import classes from './Notice.module.css'

export interface AttentionNoticeProps {
  /** `hold`: something is paused or was interrupted. `warn`: something may go wrong. */
  readonly tone: 'hold' | 'warn'
  readonly title: ReactNode
  readonly children?: ReactNode
  /** The action buttons. Put the safest action first. */
  readonly actions?: ReactNode
}

export function AttentionNotice({ tone, title, children, actions }: AttentionNoticeProps) {
  return (
    <div className={classes.notice} data-tone={tone} role="status">
      <StatusGlyph status={tone} size={16} />
      <div className={classes.content}>
        <p className={classes.title}>{title}</p>
        {children !== undefined && <div className={classes.detail}>{children}</div>}
        {actions !== undefined && <div className={classes.actions}>{actions}</div>}
      </div>
    </div>
  )
}
