// Shows or hides the details pane.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconLayoutBottombar, IconLayoutSidebarRight } from '@tabler/icons-react'

export interface PaneToggleProps {
  readonly isBeside: boolean
  readonly isOpen: boolean
  readonly isDisabled: boolean
  readonly onToggle: () => void
}

export function PaneToggle({ isBeside, isOpen, isDisabled, onToggle }: PaneToggleProps) {
  const label = `Details ${isBeside ? 'beside' : 'below'} the list`
  const Icon = isBeside ? IconLayoutSidebarRight : IconLayoutBottombar
  return (
    <Tooltip label={isBeside ? label : `${label} (Space)`}>
      <ActionIcon aria-label={label} aria-pressed={isOpen} disabled={isDisabled} onClick={onToggle}>
        <Icon size={16} stroke={1.6} aria-hidden />
      </ActionIcon>
    </Tooltip>
  )
}
