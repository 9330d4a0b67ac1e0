import { ActionIcon } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import classes from './ServiceForm.module.css'

export interface RemoveButtonProps {
  /** The name of one item, such as `port`. */
  readonly noun: string
  readonly onClick: () => void
  /** The item's position in its list, starting at 1. */
  readonly position: number
  /** Whether the neighboring inputs have labels above them, which affects alignment. */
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
