import { useMemo } from 'react'
import { useFigures } from '../../../api/figures.ts'

/** Free bytes by node ID. Omits nodes without metrics. */
export function useFreeDisk(): ReadonlyMap<string, number> {
  const { nodes } = useFigures()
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
