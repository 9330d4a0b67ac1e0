import { ActionIcon, Button, Menu } from '@mantine/core'
import {
  IconArchive,
  IconArrowBackUp,
  IconArrowsDiagonal,
  IconDots,
  IconFileExport,
  IconPencil,
  IconPlayerPlay,
  IconPlugConnected,
  IconRefresh,
  IconTag,
  IconTransfer,
  IconTrash,
} from '@tabler/icons-react'
import { useNavigate } from 'react-router'
import { hasMovableData, type Service } from '../../../shared/model/service.ts'
import { address } from '../../api/pageUrls.ts'
import { useOperations, useTasksOfService } from '../../api/clusterHooks.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { DetailHeader } from '../../ui/DetailHeader.tsx'
import { Pill } from '../../ui/Pill.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { serviceStatus } from '../../ui/status.ts'
import { usePageShortcuts } from '../../ui/usePageShortcuts.ts'
import { openExport } from './ExportDialog.tsx'
import { openForwardPortDialog } from '../portForwarding/ForwardPortDialog.tsx'
import { ServiceTerminalButton } from '../terminals/TerminalButton.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { getRequiredAccess, useDisabledReason } from '../actions/useDisabledReason.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import {
  toImageAction,
  getRollbackDisabledReason,
  toRemoveAction,
  toRestartAction,
  toRollbackAction,
  toScaleAction,
  getScaleDisabledReason,
} from './serviceHelpers.ts'
import { useServiceShortcuts } from './useServiceShortcuts.ts'
import { useStacksBlock } from '../../api/useStackScope.ts'

export interface ServiceHeaderProps {
  readonly service: Service
  readonly connectionId: string
}

export function ServiceHeader({ service, connectionId }: ServiceHeaderProps) {
  const isMoving = useOperations().some(
    ({ action, state, target }) =>
      action.kind === 'service.move' && state === 'running' && target.id === service.id,
  )
  const movingReason = isMoving ? 'The service is being moved' : null
  const handleKey = useServiceShortcuts()
  usePageShortcuts(isMoving ? ['l', 't'] : ['l', 's', 't', 'r', 'e'], (key) => handleKey(key, service))
  const { status, word } = isMoving ? ({ status: 'busy', word: 'Moving' } as const) : serviceStatus(service)
  // The time at which the crash loop or the update started, if known.
  const since = service.crashLoop?.since ?? (status === 'busy' ? service.update.startedAt : null)
  return (
    <DetailHeader
      crumb={{ label: 'Services', to: address.services(connectionId) }}
      title={service.name}
      pill={<Pill status={status}>{word}</Pill>}
      note={since === null || isMoving ? undefined : <RelativeTime at={since} prefix="for" />}
      actions={
        <>
          <EditButton to={address.editService(connectionId, service.name)} disabledReason={movingReason} />
          <ActionButton
            action={toScaleAction(service)}
            icon={<IconArrowsDiagonal size={15} stroke={1.6} aria-hidden />}
            disabledReason={movingReason ?? getScaleDisabledReason(service)}
          >
            Scale
          </ActionButton>
          <ActionButton
            action={toImageAction(service)}
            disabledReason={movingReason}
            icon={<IconTag size={15} stroke={1.6} aria-hidden />}
          >
            Change image
          </ActionButton>
          <ActionButton
            action={toRestartAction(service)}
            disabledReason={movingReason}
            icon={<IconRefresh size={15} stroke={1.6} aria-hidden />}
          >
            Restart
          </ActionButton>
          <ActionButton
            action={toRollbackAction(service)}
            icon={<IconArrowBackUp size={15} stroke={1.6} aria-hidden />}
            disabledReason={movingReason ?? getRollbackDisabledReason(service)}
          >
            Roll back
          </ActionButton>
          <ServiceTerminalButton serviceId={service.id} />
          <MoreActions service={service} connectionId={connectionId} />
        </>
      }
    />
  )
}

function EditButton({ to, disabledReason }: { readonly to: string; readonly disabledReason: string | null }) {
  const navigate = useNavigate()
  const blocked = useDisabledReason()
  return (
    <DisabledReason reason={blocked ?? disabledReason}>
      <Button
        variant="default"
        leftSection={<IconPencil size={15} stroke={1.6} aria-hidden />}
        data-href={to}
        onClick={() => void navigate(to)}
      >
        Edit
      </Button>
    </DisabledReason>
  )
}

function MoreActions({ service, connectionId }: ServiceHeaderProps) {
  const act = useActionDialog()
  const backUp = useBackUpDialog()
  const scopeReason = useStacksBlock()
  const blocked = useDisabledReason()
  const move = { kind: 'service.move', service: service.name, node: '' } as const
  const cannotMove = useDisabledReason(getRequiredAccess([move]))
  const tasks = useTasksOfService(service.id).filter((task) => task.phase === 'running')
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <ActionIcon aria-label={`More actions for ${service.name}`}>
          <IconDots size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item
          leftSection={<IconFileExport size={15} stroke={1.6} aria-hidden />}
          onClick={() => openExport({ connectionId, service: service.name })}
        >
          Export as stack file…
        </Menu.Item>
        {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
        <Menu.Item
          disabled={blocked !== null}
          leftSection={<IconPlayerPlay size={15} stroke={1.6} aria-hidden />}
          onClick={() => act({ kind: 'service.exec', service: service.name, command: '' })}
        >
          Run a command…
        </Menu.Item>
        <Menu.Item
          disabled={blocked !== null || tasks.length === 0}
          leftSection={<IconPlugConnected size={15} stroke={1.6} aria-hidden />}
          onClick={() => openForwardPortDialog({ connectionId, service, tasks })}
        >
          Forward a port…
        </Menu.Item>
        <Menu.Item
          disabled={(blocked ?? scopeReason) !== null}
          leftSection={<IconArchive size={15} stroke={1.6} aria-hidden />}
          onClick={() => backUp({ kind: 'services', names: [service.name] })}
        >
          Back up…
        </Menu.Item>
        {hasMovableData(service) && (
          <Menu.Item
            disabled={cannotMove !== null}
            leftSection={<IconTransfer size={15} stroke={1.6} aria-hidden />}
            onClick={() => act(move)}
          >
            Move to another node…
          </Menu.Item>
        )}
        <Menu.Item
          color="red"
          disabled={blocked !== null}
          leftSection={<IconTrash size={15} stroke={1.6} aria-hidden />}
          onClick={() => act(toRemoveAction(service))}
        >
          Remove…
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
