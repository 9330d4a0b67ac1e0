import { useCallback, useContext } from 'react'
import { NO_HOST, type ClusterHost } from '#shared/state/clusterHost.ts'
import { useApi } from './ApiProvider.tsx'
import { ClusterContext } from './clusterHooks.ts'
import { useLatestStreamItem } from './useLatestStreamItem.ts'

/** The always-on host's status for a cluster, by default the current one. Outside a cluster, its own status. */
export function useClusterHost(id?: string): ClusterHost {
  const { client } = useApi()
  const store = useContext(ClusterContext)
  const connectionId = id ?? store?.get().connection.id
  const open = useCallback(
    (signal: AbortSignal) => client.alwaysOn.status({ connectionId }, { signal }),
    [client, connectionId],
  )
  return useLatestStreamItem(open).value ?? NO_HOST
}
