import { ActionIcon } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import classes from './ServiceForm.module.css'

export interface RemoveButtonProps {
  /** The singular noun used in the accessible label. For example, `port` produces "Remove port 1". */
  readonly noun: string
  readonly onClick: () => void
  /** The item's position in its list, starting at 1. */
  readonly position: number
  /** True if the inputs in the same row have labels above them. The button is then offset to line up. */
  readonly labeled?: boolean
}

export function RemoveButton({ noun, position, labeled = true, onClick }: RemoveButtonProps) {
  return (
    <ActionIcon
      className={labeled ? classes.remove : undefined}
      aria-label={`Remove ${noun} ${position}`}
      onClick={onClick}
    >
      <IconTrash size={16} stroke={1.6} aria-hidden />
    </ActionIcon>
  )
}
