// Loads a cluster's data and backups, and refreshes them every minute.
import { useCallback } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { BackupsReading } from '../../../shared/model/backupReading.ts'
import { useConnections } from '../../api/cluster.ts'
import { useReading, type Reading } from '../../api/useReading.ts'

export function useBackups(connectionId: string): Reading<BackupsReading> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.backups.read({ connectionId }, { signal }),
    [connectionId],
  )
  return useReading({ connectionId, read, changedBy: 'backup.', everyMs: 60_000 })
}

/** Why the destinations cannot be changed from this cluster, or null. */
export const useDemoBlock = (connectionId: string): string | null =>
  useConnections().list?.some(({ connection }) => connection.id === connectionId && connection.demo)
    ? 'The demo keeps its backups in a temporary folder'
    : null
