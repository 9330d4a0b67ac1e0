// Loads a cluster's volumes and databases with their backups, and refreshes them every minute.
import { useCallback } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { BackupOverview } from '../../../shared/storage/backupOverview.ts'
import { useConnections } from '../../api/clusterHooks.ts'
import { useNodeScan, type NodeScan } from '../../api/useNodeScan.ts'

export function useBackups(connectionId: string): NodeScan<BackupOverview> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.backups.read({ connectionId }, { signal }),
    [connectionId],
  )
  return useNodeScan({ connectionId, read, changedBy: 'backup.', intervalMs: 60_000 })
}

/**
 * In the demo, returns a message that explains why backup destinations are read-only. Returns null for a
 * real cluster.
 */
export const useDemoDisabledReason = (connectionId: string): string | null =>
  useConnections().list?.some(({ connection }) => connection.id === connectionId && connection.demo)
    ? 'The demo keeps its backups in a temporary folder'
    : null
