import {
  IconArchive,
  IconArrowBackUp,
  IconArrowsDiagonal,
  IconFileExport,
  IconFileText,
  IconPencil,
  IconPlayerPlay,
  IconPlugConnected,
  IconRefresh,
  IconTag,
  IconTerminal2,
  IconTransfer,
  IconTrash,
} from '@tabler/icons-react'
import { hasMovableData, type Service } from '#shared/model/swarm/service.ts'
import { useConnectionId, useOperations, useTasksOfService, useHasServers } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import type { ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { openForwardPortDialog } from '../portForwarding/ForwardPortDialog.tsx'
import { useOpenTerminal } from '../terminals/useTerminals.ts'
import { openExport } from './ExportDialog.tsx'
import {
  getRollbackDisabledReason,
  getScaleDisabledReason,
  toImageAction,
  toRemoveAction,
  toRestartAction,
  toRollbackAction,
  toScaleAction,
} from './serviceHelpers.ts'

export const useIsMoving = (service: Service): boolean =>
  useOperations().some(
    ({ action, state, target }) =>
      action.kind === 'service.move' && state === 'running' && target.id === service.id,
  )

export function useServiceActions(service: Service): ObjectActions {
  const { name } = service
  const connectionId = useConnectionId()
  const opens = useActionItem()
  const backUp = useBackUpDialog()
  const openTerminal = useOpenTerminal()
  const blocked = useDisabledReason()
  const scopeReason = useStacksBlock()
  const moving = useIsMoving(service) ? 'The service is being moved' : null
  const tasks = useTasksOfService(service.id).filter((task) => task.phase === 'running')
  const [firstTask] = tasks
  const taskReason = blocked ?? (firstTask === undefined ? 'No task is running' : null)
  const hasServers = useHasServers()
  return [
    { label: 'Logs', icon: IconFileText, isRowOnly: true, to: address.service(connectionId, name, 'logs') },
    {
      label: 'Terminal',
      icon: IconTerminal2,
      isRowOnly: true,
      disabledReason: taskReason,
      run: () => firstTask !== undefined && openTerminal(connectionId, { kind: 'task', id: firstTask.id }),
    },
    {
      label: 'Edit',
      group: 'change',
      hasButton: true,
      icon: IconPencil,
      disabledReason: blocked ?? moving,
      to: address.editService(connectionId, name),
    },
    {
      label: 'Scale…',
      group: 'change',
      hasButton: true,
      icon: IconArrowsDiagonal,
      ...opens(toScaleAction(service), moving ?? getScaleDisabledReason(service)),
    },
    {
      label: 'Change image…',
      group: 'change',
      hasButton: true,
      icon: IconTag,
      ...opens(toImageAction(service), moving),
    },
    {
      label: 'Restart…',
      group: 'change',
      hasButton: true,
      icon: IconRefresh,
      ...opens(toRestartAction(service), moving),
    },
    {
      label: 'Roll back…',
      group: 'change',
      hasButton: true,
      icon: IconArrowBackUp,
      ...opens(toRollbackAction(service), moving ?? getRollbackDisabledReason(service)),
    },
    {
      label: 'Run a command…',
      group: 'access',
      icon: IconPlayerPlay,
      ...opens({ kind: 'service.exec', service: name, command: '' }),
    },
    hasServers && {
      label: 'Forward a port…',
      group: 'access',
      icon: IconPlugConnected,
      disabledReason: taskReason,
      run: () => openForwardPortDialog({ connectionId, service, tasks }),
    },
    {
      label: 'Back up…',
      group: 'data',
      icon: IconArchive,
      disabledReason: blocked ?? scopeReason,
      run: () => backUp({ kind: 'services', names: [name] }),
    },
    hasMovableData(service) && {
      label: 'Move to another node…',
      group: 'data',
      icon: IconTransfer,
      ...opens({ kind: 'service.move', service: name, node: '' }),
    },
    {
      label: 'Export as stack file…',
      group: 'data',
      icon: IconFileExport,
      run: () => openExport({ connectionId, service: name }),
    },
    { label: 'Remove…', icon: IconTrash, isDestructive: true, ...opens(toRemoveAction(service)) },
  ]
}
