// A toolbar button with only an icon. Its tooltip shows the label and, if the button is disabled, the reason.
import { ActionIcon, Tooltip } from '@mantine/core'
import type { ReactNode } from 'react'
import { DisabledReason } from './DisabledReason.tsx'

export interface ToolButtonProps {
  readonly label: string
  /** Why the button is disabled. Null enables it. */
  readonly reason: string | null
  readonly busy?: boolean
  readonly onClick: () => void
  readonly children: ReactNode
}

export function ToolButton({ label, reason, busy = false, onClick, children }: ToolButtonProps) {
  const button = (
    <ActionIcon aria-label={label} loading={busy} onClick={onClick}>
      {children}
    </ActionIcon>
  )
  return reason === null ? (
    <Tooltip label={label}>{button}</Tooltip>
  ) : (
    <DisabledReason reason={`${label}: ${reason.charAt(0).toLowerCase()}${reason.slice(1)}`}>
      {button}
    </DisabledReason>
  )
}
