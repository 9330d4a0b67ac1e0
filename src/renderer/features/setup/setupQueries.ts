import { queryOptions } from '@tanstack/react-query'
import type { Client } from '../../../shared/contract/index.ts'

export const setupKeys = {
  list: ['setups'] as const,
}

const RUNNING_POLL_INTERVAL_MS = 3_000

export const setupsQuery = (client: Client) =>
  queryOptions({
    queryKey: setupKeys.list,
    queryFn: ({ signal }) => client.setup.list(undefined, { signal }),
    staleTime: 0,
    refetchInterval: ({ state }) =>
      state.data?.some((each) => each.state === 'running') === true ? RUNNING_POLL_INTERVAL_MS : false,
  })
