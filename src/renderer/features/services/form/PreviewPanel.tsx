// The preview panel next to the service form.
import type { ReactNode } from 'react'
import type { Consequence } from '#shared/state/operation.ts'
import { ConsequenceList, splitConsequences } from '#ui/dialog/ConsequenceList.tsx'
import { Details } from '#ui/dialog/Details.tsx'
import classes from './ServiceForm.module.css'

export interface PreviewPanelProps {
  readonly title: ReactNode
  readonly detail?: ReactNode
  /** Warnings come first. The other consequences go under Details. */
  readonly consequences?: readonly Consequence[]
  /** More content for Details. */
  readonly details?: ReactNode
  /** The pending changes. */
  readonly children?: ReactNode
}

export function PreviewPanel({ title, detail, consequences = [], details, children }: PreviewPanelProps) {
  const { warnings, notes } = splitConsequences(consequences)
  return (
    <aside className={classes.panel} aria-label="Preview">
      <div className={classes.scroll}>
        {warnings.length > 0 && (
          <div className={classes.warnings}>
            <ConsequenceList label="Warnings" items={warnings} />
          </div>
        )}
        <div className={classes.verdict} aria-live="polite">
          <h2>{title}</h2>
          {detail !== undefined && <p>{detail}</p>}
        </div>
        {children}
        {(notes.length > 0 || details !== undefined) && (
          <div className={classes.details}>
            <Details>
              <ConsequenceList label="Effects" items={notes} />
              {details}
            </Details>
          </div>
        )}
      </div>
    </aside>
  )
}
