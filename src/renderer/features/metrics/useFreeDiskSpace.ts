import { useMemo } from 'react'
import { useMetrics } from '#api/useMetrics.ts'

/** Returns the free disk space in bytes, by node ID. Nodes without metrics have no entry. */
export function useFreeDiskSpace(): ReadonlyMap<string, number> {
  const { nodes } = useMetrics()
  return useMemo(
    () =>
      new Map(
        [...nodes].flatMap(([id, { diskTotal, diskUsed }]) =>
          diskTotal === null || diskUsed === null ? [] : [[id, diskTotal - diskUsed] as const],
        ),
      ),
    [nodes],
  )
}
