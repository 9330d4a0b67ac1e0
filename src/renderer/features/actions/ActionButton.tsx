// A button that opens an action's dialog. If the action is not possible, the button is disabled and shows why.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useActionDialog } from './useActionDialog.tsx'
import { getRequiredAccess, useDisabledReason } from './useDisabledReason.ts'

export interface ActionButtonProps {
  readonly action: ActionInput | readonly ActionInput[]
  readonly icon?: ReactNode
  readonly children: ReactNode
  readonly color?: 'red'
  /** Why this action is disabled. Cluster-wide reasons, such as a lost connection, are checked automatically. */
  readonly disabledReason?: string | null
  readonly size?: 'xs' | 'sm'
}

export function ActionButton({
  action,
  icon,
  children,
  color,
  disabledReason = null,
  size = 'sm',
}: ActionButtonProps) {
  const act = useActionDialog()
  const blocked = useDisabledReason(getRequiredAccess([action].flat()))
  return (
    <DisabledReason reason={blocked ?? disabledReason}>
      <Button
        variant="default"
        size={size}
        leftSection={icon}
        {...(color === undefined ? {} : { color })}
        onClick={() => act(action)}
      >
        {children}
      </Button>
    </DisabledReason>
  )
}
