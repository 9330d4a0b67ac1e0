// Opens the setup wizard to add servers to an existing swarm.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { useStartSetup } from './useStartSetup.ts'

export interface AddMachinesButtonProps {
  readonly connectionId: string
  readonly size?: 'xs' | 'sm'
  readonly isPrimary?: boolean
  readonly children: ReactNode
}

export function AddMachinesButton({
  connectionId,
  size = 'sm',
  isPrimary = false,
  children,
}: AddMachinesButtonProps) {
  const setup = useStartSetup()
  const blocked = useDisabledReason()
  return (
    <DisabledReason reason={useGlobalRoleBlock() ?? blocked}>
      <Button
        size={size}
        variant={isPrimary ? 'filled' : 'default'}
        leftSection={<IconPlus size={14} stroke={1.6} aria-hidden />}
        loading={setup.busy}
        onClick={() => void setup.start(connectionId)}
      >
        {children}
      </Button>
    </DisabledReason>
  )
}
