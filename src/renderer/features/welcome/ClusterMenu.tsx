import { ActionIcon, Menu } from '@mantine/core'
import {
  IconDots,
  IconLock,
  IconLockOpen,
  IconPencil,
  IconPlug,
  IconPlugX,
  IconTrash,
} from '@tabler/icons-react'
import type { Connection, LinkState } from '#shared/model/connection.ts'
import { formatRequiredRole } from '#shared/access/access.ts'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { notifyError } from '#ui/notice/notifyError.ts'

interface ClusterMenuProps {
  readonly connection: Connection
  readonly link: LinkState
  /** Called when the user clicks Connect. */
  readonly onConnect?: (connectionId: string) => void
}

export function ClusterMenu(props: ClusterMenuProps) {
  return (
    <Menu position="bottom-end" width={220}>
      <Menu.Target>
        <ActionIcon aria-label={`Actions for ${props.connection.name}`}>
          <IconDots size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <ClusterMenuItems {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

export function ClusterMenuItems({ connection, link, onConnect }: ClusterMenuProps) {
  const client = useClient()
  const dialogs = useConnectionDialogs()
  const { id, readOnly } = connection
  const blocked = useGlobalRoleBlock()
  const { role, stacks } = connection
  const viewerDisabledReason = role === 'viewer' ? formatRequiredRole('operator') : null
  const disabledProps = (reason: string | null) => (reason === null ? {} : { disabled: true, title: reason })
  const adminProps = disabledProps(blocked)
  const icon = { size: 15, stroke: 1.6, 'aria-hidden': true } as const
  return (
    <>
      <Menu.Item
        {...adminProps}
        leftSection={<IconPencil {...icon} />}
        onClick={() => dialogs.edit(connection)}
      >
        Edit…
      </Menu.Item>
      <Menu.Item
        {...adminProps}
        leftSection={readOnly ? <IconLockOpen {...icon} /> : <IconLock {...icon} />}
        onClick={() => void client.connections.update({ id, readOnly: !readOnly }).catch(notifyError)}
      >
        {readOnly ? 'Allow changes' : 'Make read-only'}
      </Menu.Item>
      {link.state === 'idle' ? (
        <Menu.Item
          {...disabledProps(viewerDisabledReason)}
          leftSection={<IconPlug {...icon} />}
          onClick={() => {
            onConnect?.(id)
            client.connections.connect({ id }).catch(notifyError)
          }}
        >
          Connect
        </Menu.Item>
      ) : (
        <Menu.Item
          {...disabledProps(viewerDisabledReason ?? (stacks === undefined ? null : allStacksRequiredMessage))}
          leftSection={<IconPlugX {...icon} />}
          onClick={() => void client.connections.disconnect({ id }).catch(notifyError)}
        >
          Disconnect
        </Menu.Item>
      )}
      <Menu.Divider />
      <Menu.Item
        {...adminProps}
        color="red"
        leftSection={<IconTrash {...icon} />}
        onClick={() => dialogs.remove(connection)}
      >
        Remove…
      </Menu.Item>
    </>
  )
}
