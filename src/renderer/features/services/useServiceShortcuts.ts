// Single-key shortcuts that act on a service, both in the service list and on the service detail page.
// appShell/shortcuts.ts lists them for the user.
import { useCallback } from 'react'
import { useNavigate } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useOpenTerminal } from '../terminals/useTerminals.ts'
import { toRestartAction, toScaleAction, getScaleDisabledReason } from './serviceHelpers.ts'

export function useServiceShortcuts(): (key: string, service: Service) => void {
  const connectionId = useConnectionId()
  const tasks = useClusterSelect((state) => state.tasksByService)
  const isBlocked = useDisabledReason() !== null
  const act = useActionDialog()
  const navigate = useNavigate()
  const openTerminal = useOpenTerminal()
  return useCallback(
    (key, service) => {
      if (key === 'l') void navigate(address.service(connectionId, service.name, 'logs'))
      if (isBlocked) return
      const task = tasks.get(service.id)?.find(({ phase }) => phase === 'running')
      if (key === 's' && getScaleDisabledReason(service) === null) act(toScaleAction(service))
      if (key === 'r') act(toRestartAction(service))
      if (key === 'e') void navigate(address.editService(connectionId, service.name))
      if (key === 't' && task !== undefined) openTerminal(connectionId, { kind: 'task', id: task.id })
    },
    [connectionId, tasks, isBlocked, act, navigate, openTerminal],
  )
}
