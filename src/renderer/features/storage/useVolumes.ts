import { useCallback } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { VolumeInventory } from '#shared/model/data/volume.ts'
import { useNodeScan, type NodeScan } from '#api/useNodeScan.ts'

/**
 * Loads the cluster's volumes and refreshes them every 30 seconds.
 * @param sizes whether to measure volume sizes. This is slow, so it disables the automatic refresh.
 */
export function useVolumes(connectionId: string, sizes: boolean): NodeScan<VolumeInventory> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.volumes.read({ connectionId, sizes }, { signal }),
    [connectionId, sizes],
  )
  return useNodeScan({ connectionId, read, changedBy: 'volume.', intervalMs: sizes ? null : 30_000 })
}
