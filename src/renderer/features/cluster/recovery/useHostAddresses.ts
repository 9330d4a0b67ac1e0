// Lists the connected host's IP addresses and suggests which one to use as the swarm advertise address.
import { useQuery } from '@tanstack/react-query'
import type { Connection } from '#shared/model/connection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { suggestAdvertiseAddress } from './advertiseAddress.ts'

export interface HostAddresses {
  /** The host's IP addresses, best candidate first. Empty if unknown. */
  readonly available: readonly string[]
  readonly suggested: string
}

const none: readonly string[] = []

/** Errors are ignored, because the user can type the address instead. */
export function useHostAddresses(connection: Connection): HostAddresses {
  const client = useClient()
  const { data } = useQuery({
    queryKey: [...keys.swarm(connection.id), 'addresses'],
    queryFn: ({ signal }) => client.swarm.addresses({ connectionId: connection.id }, { signal }),
    retry: false,
    staleTime: 60_000,
  })
  const available = data ?? none
  return { available, suggested: suggestAdvertiseAddress(connection, available) }
}
