// Measures host paths on their nodes, and adds up the results.
import { useQueries } from '@tanstack/react-query'
import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterData } from '#shared/storage/backup.ts'
import type { HostPathSize } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'

export interface PathOnNode {
  readonly node: string
  readonly path: string
}

export interface MeasuredSize extends HostPathSize {
  readonly isPending: boolean
  readonly error: AppErrorData | null
  readonly retry: () => void
}

/** `du` reads the whole folder, so it is not repeated each time a dialog opens. */
const SIZE_STALE_MS = 5 * 60_000

export const toPathsOnNodes = (data: readonly ClusterData[]): PathOnNode[] =>
  data.flatMap(({ source, hostPath }) =>
    source.kind === 'volume' && hostPath !== undefined ? { node: source.node, path: hostPath } : [],
  )

const sum = (sizes: ReadonlyArray<number | null>): number | null =>
  sizes.reduce((total, bytes) => (total === null || bytes === null ? null : total + bytes), 0)

export function useHostPathSize(connectionId: string, paths: readonly PathOnNode[]): MeasuredSize {
  const client = useClient()
  const results = useQueries({
    queries: [...new Map(paths.map((each) => [`${each.node} ${each.path}`, each])).values()].map((each) => ({
      queryKey: ['hostPathSize', connectionId, each],
      queryFn: ({ signal }: { readonly signal: AbortSignal }) =>
        client.backups.measureHostPath({ connectionId, ...each }, { signal }),
      staleTime: SIZE_STALE_MS,
      refetchOnWindowFocus: false,
      retry: false,
    })),
  })
  const failed = results.filter(({ isError }) => isError)
  const subfolders = Map.groupBy(
    results.flatMap(({ data }) => data?.subfolders ?? []),
    ({ name }) => name,
  )
  return {
    bytes: sum(results.map(({ data }) => data?.bytes ?? null)),
    // A subfolder that could not be measured in time is probably large.
    subfolders: [...subfolders]
      .map(([name, onNodes]) => ({ name, bytes: sum(onNodes.map(({ bytes }) => bytes)) }))
      .sort((a, b) => (b.bytes ?? Number.MAX_VALUE) - (a.bytes ?? Number.MAX_VALUE)),
    isPending: results.some(({ isFetching }) => isFetching),
    error: failed[0] === undefined ? null : errorData(failed[0].error),
    retry: () => failed.forEach(({ refetch }) => void refetch()),
  }
}
