// Subscribes to a service's tasks, including stopped ones.
import { useEffect, useMemo, useState } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'
import type { Task } from '../../../shared/model/task.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import { useClusterSelect } from '../../api/cluster.ts'
import { followStream } from '../../api/followStream.ts'
import { withLeftNodes } from './taskOrder.ts'

export interface ServiceTasks {
  /** Null while loading. */
  readonly tasks: readonly Task[] | null
  readonly error: AppErrorData | null
}

const nothing: ServiceTasks = { tasks: null, error: null }

/** Resubscribes after a lost connection. Key the calling component by service ID to reset the state. */
export function useServiceTasks(connectionId: string, serviceId: string): ServiceTasks {
  const api = useApi()
  const [state, setState] = useState(nothing)
  useEffect(() => {
    return followStream({
      wire: api.wire,
      open: (signal) => api.client.services.watchTasks({ connectionId, service: serviceId }, { signal }),
      onItem: (tasks) => setState({ tasks, error: null }),
      onError: (error) => setState((before) => ({ ...before, error })),
    })
  }, [api, connectionId, serviceId])
  const health = useClusterSelect((picture) => picture.health)
  return useMemo(
    () => (state.tasks === null ? state : { ...state, tasks: withLeftNodes(state.tasks, health) }),
    [state, health],
  )
}
