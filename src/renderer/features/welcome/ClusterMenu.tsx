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
import type { Connection, LinkState } from '../../../shared/model/connection.ts'
import { roleNeeded } from '../../../shared/access/access.ts'
import { beyondStacks } from '../../../shared/access/stackParts.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useProgramBlock } from '../actions/useBlocked.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { tellFailure } from '../connections/tellFailure.ts'

interface ClusterMenuProps {
  readonly connection: Connection
  readonly link: LinkState
  /** Called when the user clicks Connect. */
  readonly onConnect?: (connectionId: string) => void
}

export function ClusterMenu({ connection, link, onConnect }: ClusterMenuProps) {
  const client = useClient()
  const dialogs = useConnectionDialogs()
  const { id, name, readOnly } = connection
  const blocked = useProgramBlock()
  const { role, stacks } = connection
  const viewing = role === 'viewer' ? roleNeeded('operator') : null
  const unless = (reason: string | null) => (reason === null ? {} : { disabled: true, title: reason })
  const changes = unless(blocked)
  const icon = { size: 15, stroke: 1.6, 'aria-hidden': true } as const
  return (
    <Menu position="bottom-end" width={220}>
      <Menu.Target>
        <ActionIcon aria-label={`Actions for ${name}`}>
          <IconDots size={16} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item
          {...changes}
          leftSection={<IconPencil {...icon} />}
          onClick={() => dialogs.edit(connection)}
        >
          Edit…
        </Menu.Item>
        <Menu.Item
          {...changes}
          leftSection={readOnly ? <IconLockOpen {...icon} /> : <IconLock {...icon} />}
          onClick={() => void client.connections.update({ id, readOnly: !readOnly }).catch(tellFailure)}
        >
          {readOnly ? 'Allow changes' : 'Make read-only'}
        </Menu.Item>
        {link.state === 'idle' ? (
          <Menu.Item
            {...unless(viewing)}
            leftSection={<IconPlug {...icon} />}
            onClick={() => {
              onConnect?.(id)
              client.connections.connect({ id }).catch(tellFailure)
            }}
          >
            Connect
          </Menu.Item>
        ) : (
          <Menu.Item
            {...unless(viewing ?? (stacks === undefined ? null : beyondStacks))}
            leftSection={<IconPlugX {...icon} />}
            onClick={() => void client.connections.disconnect({ id }).catch(tellFailure)}
          >
            Disconnect
          </Menu.Item>
        )}
        <Menu.Divider />
        <Menu.Item
          {...changes}
          color="var(--sd-bad)"
          leftSection={<IconTrash {...icon} />}
          onClick={() => dialogs.remove(connection)}
        >
          Remove…
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
