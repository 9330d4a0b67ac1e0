// Loads a cluster's volumes and databases with their backups, and refreshes them every minute.
import { queryOptions } from '@tanstack/react-query'
import { useCallback, useMemo } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { BackupOverview } from '#shared/storage/backupOverview.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { useNodeScan, type NodeScan } from '#api/useNodeScan.ts'
import { useClusterHost } from '#api/useClusterHost.ts'

export function useBackups(connectionId: string): NodeScan<BackupOverview> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.backups.read({ connectionId }, { signal }),
    [connectionId],
  )
  const { state } = useClusterHost(connectionId)
  return useNodeScan({
    connectionId,
    read,
    refreshKey: state,
    changedBy: ['backup.', 'database.'],
    intervalMs: 60_000,
  })
}

export const destinationsQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: ['backupDestinations', connectionId],
    queryFn: ({ signal }) => client.backups.destinations({ connectionId }, { signal }),
  })

/** The cluster's automation rules, or null until they have loaded. */
export function useRules(connectionId: string | null): readonly AutomationState[] | null {
  const client = useClient()
  const { value } = useLatestStreamItem(
    useMemo(
      () =>
        connectionId === null
          ? null
          : (signal: AbortSignal) => client.automation.watch({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  return value?.rules ?? null
}

export const useIsAdmin = (connectionId: string): boolean =>
  (useConnections().list?.find(({ connection }) => connection.id === connectionId)?.connection.role ??
    'admin') === 'admin'

/**
 * In the demo, returns a message that explains why backup destinations are read-only. Returns null for a
 * real cluster.
 */
export const useDemoDisabledReason = (connectionId: string): string | null =>
  useConnections().list?.some(({ connection }) => connection.id === connectionId && connection.demo)
    ? 'The demo keeps its backups in a temporary folder'
    : null
