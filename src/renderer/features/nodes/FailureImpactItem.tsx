// A list item in the failure analysis. It describes a problem that a node failure would cause, and suggests
// fixes.
import type { ReactNode } from 'react'
import type { FailureCause } from '#shared/state/nodeFailure.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Status } from '#ui/status/status.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import classes from './NodeFailure.module.css'

export interface FailureItemProps {
  readonly tone: Status
  readonly title: ReactNode
  readonly detail: string
  readonly remedies: readonly string[]
  readonly action?: FailureCause['action']
  /** Additional buttons, shown below the action. */
  readonly children?: ReactNode
}

export function FailureImpactItem({
  tone,
  title,
  detail,
  remedies,
  action = null,
  children,
}: FailureItemProps) {
  return (
    <li className={classes.item}>
      <span className={classes.glyph}>
        <StatusGlyph status={tone} size={15} />
      </span>
      <div className={classes.text}>
        <div className={classes.title}>{title}</div>
        {detail !== '' && <p>{detail}</p>}
        {remedies.length > 0 && (
          <ul className={classes.remedies} aria-label="Suggested fixes">
            {remedies.map((remedy) => (
              <li key={remedy}>{remedy}</li>
            ))}
          </ul>
        )}
      </div>
      <div className={classes.buttons}>
        {action !== null && (
          <ActionButton action={action.action} size="xs">
            {action.label}
          </ActionButton>
        )}
        {children}
      </div>
    </li>
  )
}
