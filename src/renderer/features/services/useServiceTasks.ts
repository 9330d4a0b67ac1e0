// Subscribes to a service's tasks, including stopped ones.
import { useEffect, useMemo, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { keepStreamOpenWhileVisible } from '#api/keepStreamOpen.ts'
import { markDepartedTasksStopped } from './taskOrder.ts'

export interface ServiceTasks {
  /** Null while loading. */
  readonly tasks: readonly Task[] | null
  readonly error: AppErrorData | null
}

const initialState: ServiceTasks = { tasks: null, error: null }

/**
 * Resubscribes after a lost connection. The state is not reset when `serviceId` changes, so use the service ID
 * as the React `key` of the calling component.
 */
export function useServiceTasks(connectionId: string, serviceId: string): ServiceTasks {
  const api = useApi()
  const [state, setState] = useState(initialState)
  useEffect(() => {
    return keepStreamOpenWhileVisible({
      transportStatus: api.transportStatus,
      open: (signal) => api.client.services.watchTasks({ connectionId, service: serviceId }, { signal }),
      onItem: (tasks) => setState({ tasks, error: null }),
      onError: (error) => setState((before) => ({ ...before, error })),
    })
  }, [api, connectionId, serviceId])
  const health = useClusterSelect((state) => state.health)
  return useMemo(
    () => (state.tasks === null ? state : { ...state, tasks: markDepartedTasksStopped(state.tasks, health) }),
    [state, health],
  )
}
