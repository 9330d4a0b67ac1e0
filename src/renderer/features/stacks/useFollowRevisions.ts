// Keeps a stack's page current when any installation deploys or edits the stack.
import { useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { useApi } from '#api/ApiProvider.tsx'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'

/** Updates `revisionsQuery`, and invalidates the queries under `keys.stack`. Call it once per page. */
export function useFollowRevisions(connectionId: string, stack: string): void {
  const { client, transportStatus } = useApi()
  const cache = useQueryClient()
  useEffect(() => {
    const { queryKey } = revisionsQuery(client, connectionId, stack)
    const dependents = { queryKey: keys.stack(connectionId, stack) }
    let previous = cache.getQueryData(queryKey)
    return keepStreamOpen({
      transportStatus,
      open: (signal) => client.stacks.watchRevisions({ connectionId, stack }, { signal }),
      onItem: async (revisions) => {
        const hasChanged = previous !== undefined && JSON.stringify(previous) !== JSON.stringify(revisions)
        previous = revisions
        cache.setQueryData(queryKey, revisions)
        if (!hasChanged) return
        // Invalidation alone does not restart a query that is loading for the first time.
        await cache.cancelQueries(dependents)
        void cache.invalidateQueries(dependents)
      },
    })
  }, [cache, client, transportStatus, connectionId, stack])
}
