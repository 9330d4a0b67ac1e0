import { useCallback } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { VolumesReading } from '../../../shared/model/volume.ts'
import { useReading, type Reading } from '../../api/useReading.ts'

/** Refreshes every 30 seconds. @param sizes also measure volumes, which is slow and turns off the refresh */
export function useVolumes(connectionId: string, sizes: boolean): Reading<VolumesReading> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.volumes.read({ connectionId, sizes }, { signal }),
    [connectionId, sizes],
  )
  return useReading({ connectionId, read, changedBy: 'volume.', everyMs: sizes ? null : 30_000 })
}
