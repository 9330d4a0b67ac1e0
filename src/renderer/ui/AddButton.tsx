// A button such as "Add port" that appends a row to a list of fields and focuses it.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { flushSync } from 'react-dom'

export interface AddButtonProps {
  /** Must add the row with a synchronous state update. */
  readonly onAdd: () => void
  readonly disabled?: boolean
  readonly size?: 'xs' | 'sm'
  readonly children: ReactNode
}

const findFields = (): HTMLElement[] => [...document.querySelectorAll<HTMLElement>('input, textarea')]

export function AddButton({ onAdd, disabled = false, size = 'sm', children }: AddButtonProps) {
  const add = () => {
    const existingFields = new Set(findFields())
    flushSync(onAdd)
    findFields()
      .find((field) => !existingFields.has(field))
      ?.focus()
  }
  return (
    <Button
      variant="subtle"
      size={size}
      disabled={disabled}
      leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
      onClick={add}
    >
      {children}
    </Button>
  )
}
