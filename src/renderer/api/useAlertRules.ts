import { useQuery } from '@tanstack/react-query'
import { useClient } from './ApiProvider.tsx'
import { alertRulesQuery } from './queries.ts'
import { useStacksBlock } from './useStackScope.ts'

export const useAlertRules = () =>
  useQuery({ ...alertRulesQuery(useClient()), enabled: useStacksBlock() === null })
