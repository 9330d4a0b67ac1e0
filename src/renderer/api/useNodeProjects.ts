import { useQuery } from '@tanstack/react-query'
import type { NodeProject } from '#shared/contract/standalone.ts'
import { useClient } from './ApiProvider.tsx'
import { useOperations } from './clusterHooks.ts'
import { keys } from './queries.ts'

/** Each read asks every node, so the list is read when a page opens or an operation changes a project. */
export function useNodeProjects(connectionId: string): readonly NodeProject[] {
  const client = useClient()
  const changes = useOperations().flatMap(({ action, undo, endedAt }) =>
    [action, undo].some((each) => each?.kind.startsWith('compose.')) ? (endedAt ?? []) : [],
  )
  const { data = [] } = useQuery({
    queryKey: [...keys.connection(connectionId), 'nodeProjects', changes],
    queryFn: ({ signal }) => client.standalone.nodeProjects({ connectionId }, { signal }),
    staleTime: 0,
    retry: false,
  })
  return data
}
