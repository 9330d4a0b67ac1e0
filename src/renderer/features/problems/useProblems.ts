// The open cluster's problems. All components share one stream, so that they show the same number.
import { useEffect } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { isCounted, type ProblemRow } from '#shared/state/problem.ts'
import { memoize } from '#shared/util/memoize.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useClusterStore, useLiveValue } from '#api/clusterHooks.ts'
import type { ClusterStore } from '#api/clusterStore.ts'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import type { LiveApi } from '#api/liveApi.ts'
import { liveValue } from '#api/liveValue.ts'
import { listSeverities } from './problemSeverities.ts'

function summarize(all: readonly ProblemRow[] | null, error: AppErrorData | null = null) {
  const rows = all?.filter(isCounted) ?? []
  return {
    isLoaded: all !== null,
    error,
    /** The unmuted rows, worst first. */
    rows,
    count: rows.length,
    muted: all?.filter((row) => !isCounted(row)) ?? [],
    severities: listSeverities(rows),
  }
}

const getStream = memoize((cluster: ClusterStore, { client, transportStatus }: LiveApi) => {
  const value = liveValue(summarize(null))
  const open = () =>
    keepStreamOpen({
      transportStatus,
      open: (signal) => client.problems.watch({ connectionId: cluster.get().connection.id }, { signal }),
      onItem: (rows) => value.set(summarize(rows)),
      onError: (error) => value.set(summarize(null, error)),
    })
  let users = 0
  let stop: (() => void) | undefined
  const acquire = () => {
    if (users++ === 0) stop = open()
    return () => {
      if (--users === 0) stop?.()
    }
  }
  return { value, acquire }
})

export function useProblems() {
  const { value, acquire } = getStream(useClusterStore(), useApi())
  useEffect(() => acquire(), [acquire])
  return useLiveValue(value)
}
