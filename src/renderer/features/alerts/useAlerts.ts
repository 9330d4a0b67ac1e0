// Hooks for alerts and alert rules. Alerts belong to the current cluster, but alert rules apply to all
// clusters.
import { useQueryClient, useMutation } from '@tanstack/react-query'
import { useCallback } from 'react'
import type { Alert } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { useLatestStreamItem, type LatestStreamItem } from '#api/useLatestStreamItem.ts'

export function useAlerts(): LatestStreamItem<Alert[]> {
  const client = useClient()
  const connectionId = useConnectionId()
  const isDemo = useClusterSelect(({ connection }) => connection.demo)
  const alerts = useLatestStreamItem(
    useCallback((signal) => client.alerts.watch({ connectionId }, { signal }), [client, connectionId]),
  )
  // Alerts about Swarmdeck itself are real, so they do not belong in the demo.
  return isDemo && alerts.value !== null
    ? { ...alerts, value: alerts.value.filter((each) => each.connectionId === connectionId) }
    : alerts
}

/** Runs a mutation, then refetches the alert rules and channels. */
export function useRuleChange<I, O>(change: (input: I) => Promise<O>, onSuccess: () => void = () => {}) {
  const cache = useQueryClient()
  return useMutation({
    mutationFn: change,
    onSuccess,
    onSettled: () => cache.invalidateQueries({ queryKey: keys.alertRules }),
  })
}
