import { queryOptions } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'

export const shareKeys = { profiles: ['share-profiles'] as const }

export const shareProfilesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...shareKeys.profiles, connectionId],
    queryFn: ({ signal }) => client.volumes.profiles({ connectionId }, { signal }),
  })

/** Fetches the default image for the helper containers that test shares and copy volumes. */
export const testImageQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: ['c', connectionId, 'small-image'],
    queryFn: ({ signal }) => client.volumes.image({ connectionId }, { signal }),
    staleTime: 300_000,
  })
