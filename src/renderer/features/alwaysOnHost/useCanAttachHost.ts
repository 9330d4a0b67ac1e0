// Only admins can set up an always-on host. If this Swarmdeck is itself an always-on host, it cannot set up
// another.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery, backgroundQuery } from '#api/queries.ts'

export function useCanAttachHost(): boolean {
  const client = useClient()
  const role = useQuery(appInfoQuery(client)).data?.role
  const { data } = useQuery(backgroundQuery(client))
  return role === 'admin' && data !== undefined && data.alwaysOn?.here !== true
}
