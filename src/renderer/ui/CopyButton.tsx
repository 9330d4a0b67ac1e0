// A button that copies text to the clipboard. Its label briefly changes to report success or failure.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { useClipboard } from '@mantine/hooks'
import { IconCheck, IconCopy } from '@tabler/icons-react'

export interface CopyButtonProps {
  readonly text: string
  /** The accessible name, such as `Copy command`. */
  readonly label: string
  /** `icon` (default) renders an icon button. `text` shows the label as the button's text. */
  readonly variant?: 'icon' | 'text'
  readonly size?: 'xs' | 'sm'
}

export function CopyButton({ text, label, variant = 'icon', size = 'xs' }: CopyButtonProps) {
  const clipboard = useClipboard({ timeout: 1500 })
  const currentLabel = clipboard.error === null ? (clipboard.copied ? 'Copied' : label) : 'Could not copy'
  const icon = clipboard.copied ? (
    <IconCheck size={14} stroke={1.6} aria-hidden />
  ) : (
    <IconCopy size={14} stroke={1.6} aria-hidden />
  )
  if (variant === 'text') {
    return (
      <Button
        variant="subtle"
        color="gray"
        size={size}
        leftSection={icon}
        onClick={() => clipboard.copy(text)}
      >
        {currentLabel}
      </Button>
    )
  }
  return (
    <Tooltip label={currentLabel}>
      <ActionIcon size={size} aria-label={currentLabel} onClick={() => clipboard.copy(text)}>
        {icon}
      </ActionIcon>
    </Tooltip>
  )
}
