import { useQuery } from '@tanstack/react-query'
import { useClient } from './ApiProvider.tsx'
import { alertRulesQuery } from './queries.ts'
import { useStacksBlock } from './useStackScope.ts'

const HOST_REFETCH_INTERVAL_MS = 10_000

export const useAlertRules = () =>
  useQuery({
    ...alertRulesQuery(useClient()),
    enabled: useStacksBlock() === null,
    refetchInterval: ({ state }) => state.data?.host !== undefined && HOST_REFETCH_INTERVAL_MS,
  })
