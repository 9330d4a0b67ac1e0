// A lightweight icon button for table rows. It uses a native element and the shared tooltip.
import type { TablerIcon } from '@tabler/icons-react'
import type { MouseEvent } from 'react'
import { RowLink } from './RowLink.tsx'
import classes from './RowButton.module.css'

export interface RowButtonProps {
  readonly label: string
  /** Every row has a menu button, so CSS draws its icon. */
  readonly icon: TablerIcon | 'menu'
  /** Null enables the button. */
  readonly disabledReason?: string | null
  readonly onClick: (event: MouseEvent<HTMLElement>) => void
}

export function RowButton({ label, icon: Icon, disabledReason = null, onClick }: RowButtonProps) {
  return (
    <button
      type="button"
      className={classes.button}
      aria-label={label}
      aria-haspopup={Icon === 'menu' ? 'menu' : undefined}
      data-tip={disabledReason ?? label}
      {...(disabledReason === null
        ? { onClick }
        : { 'aria-disabled': true, 'aria-description': disabledReason })}
    >
      {Icon !== 'menu' && <Icon size={15} stroke={1.6} aria-hidden />}
    </button>
  )
}

export interface RowButtonLinkProps {
  readonly label: string
  readonly icon: TablerIcon
  readonly to: string
}

export function RowButtonLink({ label, icon: Icon, to }: RowButtonLinkProps) {
  return (
    <RowLink className={classes.button} aria-label={label} data-tip={label} to={to}>
      <Icon size={15} stroke={1.6} aria-hidden />
    </RowLink>
  )
}
