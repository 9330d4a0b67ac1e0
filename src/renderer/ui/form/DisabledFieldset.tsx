// Disables all nested buttons and fields if the user lacks permission to use them. Links still work.
import type { ReactNode } from 'react'
import classes from '../DisabledReason.module.css'

export interface DisabledFieldsetProps {
  /** Why the controls are disabled, shown as a tooltip and read by screen readers. Null leaves them enabled. */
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
