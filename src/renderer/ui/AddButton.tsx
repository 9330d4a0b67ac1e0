// A button such as "Add port". It appends a row to a list of fields and focuses the row's first field.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { flushSync } from 'react-dom'

export interface AddButtonProps {
  /** Must update state synchronously, so that the new field can be focused right away. */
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
