// The preview panel next to the service form.
import type { ReactNode } from 'react'
import { StatusGlyph } from '../../../ui/StatusGlyph.tsx'
import type { Consequence } from '../../../../shared/state/operation.ts'
import classes from './ServiceForm.module.css'

export interface PreviewPanelProps {
  readonly title: ReactNode
  readonly detail?: ReactNode
  readonly footer?: string | null
  /** The list of pending changes and their consequences. Omitted until the preview has loaded. */
  readonly children?: ReactNode
}

export const PreviewPanel = ({ title, detail, footer = null, children }: PreviewPanelProps) => (
  <aside className={classes.panel} aria-label="Preview">
    <div className={classes.verdict} aria-live="polite">
      <h2>{title}</h2>
      {detail !== undefined && <p>{detail}</p>}
    </div>
    {children !== undefined && <div className={classes.scroll}>{children}</div>}
    {footer !== null && <p className={classes.foot}>{footer}</p>}
  </aside>
)

export function Consequences({ list }: { readonly list: readonly Consequence[] }) {
  return (
    <ul className={classes.consequences} aria-label="What will happen">
      {list.map((each) => (
        <li key={each.text} className={classes.consequence}>
          <StatusGlyph status={each.tone} size={14} isStatic />
          <span>
            <strong>{each.text}</strong> {each.detail}
          </span>
        </li>
      ))}
    </ul>
  )
}
