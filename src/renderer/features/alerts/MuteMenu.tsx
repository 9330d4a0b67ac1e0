import { Button, Menu } from '@mantine/core'
import type { ReactNode } from 'react'
import { UNTIL_RESOLVED, type Alert } from '../../../shared/state/alert.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { useMute } from './useAlerts.ts'

export interface MuteMenuProps {
  readonly alerts: readonly Alert[]
  readonly size?: 'xs' | 'sm'
  readonly variant?: 'subtle' | 'default'
  readonly icon?: ReactNode
  readonly children: ReactNode
}

export function MuteMenu({ alerts, size = 'xs', variant = 'subtle', icon, children }: MuteMenuProps) {
  const mute = useMute()
  const blocked = useRoleBlock()
  const button = (
    <Button size={size} variant={variant} leftSection={icon}>
      {children}
    </Button>
  )
  if (blocked !== null) return <DisabledReason reason={blocked}>{button}</DisabledReason>
  return (
    <Menu position="bottom-start">
      <Menu.Target>{button}</Menu.Target>
      <Menu.Dropdown>
        <Menu.Item onClick={() => mute(alerts, inAnHour())}>For 1 h</Menu.Item>
        <Menu.Item onClick={() => mute(alerts, tomorrow())}>Until tomorrow, 08:00</Menu.Item>
        <Menu.Item onClick={() => mute(alerts, UNTIL_RESOLVED)}>Until resolved</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}

const inAnHour = (): string => new Date(Date.now() + 3_600_000).toISOString()

function tomorrow(): string {
  const date = new Date()
  date.setDate(date.getDate() + 1)
  date.setHours(8, 0, 0, 0)
  return date.toISOString()
}
