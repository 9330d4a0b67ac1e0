import { IconFileText, IconPlugConnected, IconRefresh, IconTerminal2 } from '@tabler/icons-react'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClusterSelect, useConnectionId, useHasServers } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import type { ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openForwardPortDialog } from '../portForwarding/ForwardPortDialog.tsx'
import { useOpenTerminal } from '../terminals/useTerminals.ts'

export function useTaskActions(task: Task): ObjectActions {
  const connectionId = useConnectionId()
  const service = useClusterSelect(({ servicesById }) => servicesById).get(task.serviceId)
  const opens = useActionItem()
  const openTerminal = useOpenTerminal()
  const notRunning = task.phase === 'running' ? null : 'This task is not running'
  const disabledReason = useDisabledReason() ?? notRunning
  const noReplacement =
    service?.restart === 'none'
      ? 'Swarm would not start a replacement, because the restart condition is “none”'
      : null
  const hasServers = useHasServers()
  return [
    {
      label: 'Logs',
      icon: IconFileText,
      isRowOnly: true,
      to: address.taskLogs(connectionId, service?.name ?? task.serviceId, task.id),
    },
    {
      label: 'Terminal',
      icon: IconTerminal2,
      isRowOnly: true,
      disabledReason,
      run: () => openTerminal(connectionId, { kind: 'task', id: task.id }),
    },
    service !== undefined &&
      hasServers && {
        label: 'Forward a port…',
        hasButton: true,
        icon: IconPlugConnected,
        disabledReason,
        run: () => openForwardPortDialog({ connectionId, service, tasks: [task] }),
      },
    service !== undefined && {
      label: 'Replace task…',
      group: 'change',
      hasButton: true,
      icon: IconRefresh,
      ...opens({ kind: 'task.replace', service: service.name, task: task.id }, notRunning ?? noReplacement),
    },
  ]
}
