import { Menu } from '@mantine/core'
import { IconBell, IconBellOff } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'

interface MuteMenuProps {
  readonly ids: string[]
  readonly isMuted?: boolean
  /** The button that opens the menu. */
  readonly children: ReactNode
}

export function MuteMenu({ ids, isMuted = false, children }: MuteMenuProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const disabledReason = useRoleBlock()
  const toItem = (label: string, getEnd: () => string | null) => ({
    label,
    icon: isMuted ? IconBell : IconBellOff,
    disabledReason,
    run: () => void client.problems.mute({ connectionId, ids, until: getEnd() }).catch(notifyError),
  })
  const actions = isMuted
    ? [toItem('Unmute', () => null)]
    : [
        toItem('Mute for 1 hour', inAnHour),
        toItem('Mute until tomorrow, 08:00', tomorrow),
        toItem('Mute until resolved', () => UNTIL_RESOLVED),
      ]
  return (
    // A click in a portal would count as a click outside the bell's list, and close it.
    <Menu position="bottom-end" withinPortal={false} floatingStrategy="fixed">
      <Menu.Target>{children}</Menu.Target>
      <Menu.Dropdown>
        <ActionMenuItems actions={actions} />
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
