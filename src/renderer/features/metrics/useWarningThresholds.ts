// Derives the warning thresholds from the alert rules, so that a node's metric turns amber at the same value
// that triggers an alert.
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { AlertRule } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useNode } from '#api/clusterHooks.ts'
import { alertRulesQuery } from '#api/queries.ts'
import { defaultWarnAt } from './formatMetrics.ts'

type Limits = Readonly<Record<keyof typeof defaultWarnAt, number>>

export const useThresholdRules = (): readonly AlertRule[] | undefined =>
  useQuery({ ...alertRulesQuery(useClient()), staleTime: 60_000 }).data?.rules

export function useWarningThresholds(nodeId: string): Limits {
  const rules = useThresholdRules()
  const name = useNode(nodeId)?.hostname
  return useMemo(() => getWarningThresholds(rules ?? [], name), [rules, name])
}

/**
 * Returns each metric's lowest threshold among the alert rules for this node. A metric without a rule gets
 * the default threshold.
 */
export function getWarningThresholds(rules: readonly AlertRule[], name: string | undefined): Limits {
  const applicableRules = rules.filter(
    ({ on, only }) => on && (only.length === 0 || (name !== undefined && only.includes(name))),
  )
  const lowest = (metric: keyof Limits): number => {
    const limits = applicableRules.flatMap(({ when }) =>
      when.kind === 'figure' && when.figure === metric ? when.over : [],
    )
    return limits.length === 0 ? defaultWarnAt[metric] : Math.min(...limits)
  }
  return { cpu: lowest('cpu'), memory: lowest('memory'), disk: lowest('disk') }
}
