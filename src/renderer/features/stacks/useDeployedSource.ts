import { useQuery } from '@tanstack/react-query'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { revisionQuery, revisionsQuery } from '../stackDrafts/initialStackSource.ts'

/** The files of the newest revision. Undefined while loading, or if they are not available. */
export function useDeployedSource(
  connectionId: string,
  stack: string,
  { skipsRollbacks = false } = {},
): StackSource | undefined {
  const client = useClient()
  const newest = useQuery(revisionsQuery(client, connectionId, stack)).data?.find(
    ({ rollbackTo }) => !skipsRollbacks || rollbackTo === undefined,
  )
  return useQuery({
    ...revisionQuery(client, connectionId, stack, newest?.id ?? ''),
    enabled: newest !== undefined && !newest.filesUnavailable,
  }).data?.source
}
