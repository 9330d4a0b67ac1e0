// Disables all buttons and fields inside it, for users who lack permission. Links still work.
import type { ReactNode } from 'react'
import classes from './DisabledReason.module.css'

export interface DisabledFieldsetProps {
  /** Shown on hover and to screen readers. Null enables the controls. */
  readonly reason: string | null
  readonly children: ReactNode
}

export function DisabledFieldset({ reason, children }: DisabledFieldsetProps) {
  if (reason === null) return children
  return (
    <fieldset disabled title={reason} className={classes.fieldset}>
      <legend className={classes.hidden}>{reason}</legend>
      {children}
    </fieldset>
  )
}
