// Disables a control and explains why in a tooltip that opens on hover and focus.
import { Tooltip } from '@mantine/core'
import { cloneElement, useId, type MouseEvent, type ReactElement } from 'react'
import classes from './DisabledReason.module.css'

interface Disableable {
  readonly disabled?: boolean | undefined
  readonly 'data-disabled'?: boolean | undefined
  readonly 'aria-disabled'?: boolean | undefined
  readonly 'aria-describedby'?: string | undefined
  readonly onClick?: ((event: MouseEvent) => void) | undefined
}

export interface DisabledReasonProps {
  /** Why the control is disabled. Null leaves it enabled. */
  readonly reason: string | null
  /** One Mantine control (Button, ActionIcon). */
  readonly children: ReactElement<Disableable>
}

/** Uses aria-disabled so that the control stays focusable for keyboard and screen reader users. Clicks are ignored. */
export function DisabledReason({ reason, children }: DisabledReasonProps) {
  const id = useId()
  if (reason === null) return children
  return (
    <>
      <Tooltip label={reason}>
        {cloneElement(children, {
          'data-disabled': true,
          'aria-disabled': true,
          'aria-describedby': id,
          onClick: (event: MouseEvent) => event.preventDefault(),
        })}
      </Tooltip>
      <span id={id} className={classes.hidden}>
        {reason}
      </span>
    </>
  )
}
