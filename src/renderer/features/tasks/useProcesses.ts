import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { ContainerProcess } from '#shared/model/containers/process.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { estimateCpuUsage, appendReading, type ProcessReading } from './processCpuUsage.ts'
import { isNodeConnectionError } from '../nodeConnections/formatNodeConnection.ts'

const POLL_INTERVAL_MS = 3_000

export interface Processes {
  /** Null while loading. */
  readonly list: readonly ContainerProcess[] | null
  /** Each PID's CPU usage as a percentage of one core. */
  readonly loads: ReadonlyMap<number, number | null>
  readonly error: AppErrorData | null
  readonly refetch: () => void
}

const noReadings: readonly ProcessReading[] = []

/** @param shouldPoll if false, the hook stops polling and keeps returning the last result */
export function useProcesses(connectionId: string, taskId: string, shouldPoll: boolean): Processes {
  const client = useClient()
  const { data, dataUpdatedAt, error, refetch } = useQuery({
    queryKey: [...keys.connection(connectionId), 'processes', taskId],
    queryFn: ({ signal }) => client.tasks.processes({ connectionId, task: taskId }, { signal }),
    enabled: shouldPoll,
    // Servers block clients after repeated failed logins.
    refetchInterval: ({ state }) =>
      state.error !== null && isNodeConnectionError(errorData(state.error)) ? false : POLL_INTERVAL_MS,
    staleTime: 0,
    retry: false,
  })
  const [readings, setReadings] = useState(noReadings)
  const last = readings.at(-1)
  if (data !== undefined && last?.at !== dataUpdatedAt)
    setReadings(appendReading(readings, { at: dataUpdatedAt, processes: data }))
  const loads = useMemo(() => estimateCpuUsage(readings), [readings])
  return {
    list: data ?? null,
    loads,
    error: error === null ? null : errorData(error),
    refetch: () => void refetch(),
  }
}
