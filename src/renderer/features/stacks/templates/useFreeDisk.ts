import { useMemo } from 'react'
import { useMetrics } from '../../../api/metrics.ts'

/** Free bytes by node ID. Omits nodes without metrics. */
export function useFreeDisk(): ReadonlyMap<string, number> {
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
