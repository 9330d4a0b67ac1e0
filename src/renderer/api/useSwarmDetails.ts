// Loads the swarm's settings, CA and masked join tokens. The data is polled, and is also reloaded when a swarm
// operation starts or finishes.
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { useClient } from './ApiProvider.tsx'
import { useOperations } from './clusterHooks.ts'
import { errorData } from './keepStreamOpen.ts'
import { keys, swarmDetailsQuery } from './queries.ts'

export interface SwarmDetailsState {
  readonly details: SwarmDetails | null
  readonly error: AppErrorData | null
  readonly retry: () => void
}

/** Docker emits no event when the swarm settings change, so they must be polled. */
const POLL_INTERVAL_MS = 10_000
const ROTATION_POLL_INTERVAL_MS = 2_000

export function useSwarmDetails(connectionId: string): SwarmDetailsState {
  const client = useClient()
  const result = useQuery({
    ...swarmDetailsQuery(client, connectionId),
    refetchInterval: ({ state }) =>
      state.data?.ca.rotating === true ? ROTATION_POLL_INTERVAL_MS : POLL_INTERVAL_MS,
  })
  useRefetchOnOperation(connectionId)
  // TanStack Query clears the error during a refetch, which takes 20 s if the swarm has no leader. Store the
  // last error so that it stays visible during that time.
  const [lastError, setLastError] = useState<unknown>(null)
  if (result.error !== null && result.error !== lastError) setLastError(result.error)
  if (result.isSuccess && lastError !== null) setLastError(null)
  return {
    details: result.data ?? null,
    error: lastError === null ? null : errorData(lastError),
    retry: () => void result.refetch(),
  }
}

/** Returns the cluster's `swarm.*` operations, newest first. */
export function useSwarmOperations(connectionId: string): readonly Operation[] {
  return useOperations().filter(
    (each) => each.connectionId === connectionId && each.action.kind.startsWith('swarm.'),
  )
}

/** Reloads the swarm's details and Raft backups when a swarm operation starts or finishes. */
export function useRefetchOnOperation(connectionId: string): void {
  const queryClient = useQueryClient()
  const states = useSwarmOperations(connectionId)
    .map(({ id, state }) => `${id} ${state}`)
    .join()
  useEffect(() => {
    if (states === '') return
    void queryClient.invalidateQueries({ queryKey: keys.swarm(connectionId) })
    void queryClient.invalidateQueries({ queryKey: keys.backups })
  }, [queryClient, connectionId, states])
}
