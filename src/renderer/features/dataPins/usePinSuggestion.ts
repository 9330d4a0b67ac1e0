import { useLocalStorage } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { MAX_PINS } from '#shared/actions/storage.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { localDataQuery } from '#api/queries.ts'
import { formatList } from '#ui/format.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { findUnpinned } from './findUnpinned.ts'

const MAX_LISTED_NAMES = 20

/** Returns null if there is nothing to pin, or if the user cannot change the cluster. */
export function usePinSuggestion({ withDismissed = false, isAddingNode = false } = {}) {
  const { connection, services, nodesById, tasksByService } = useCluster()
  const isAllowed = useDisabledReason('cluster') === null
  const [dismissed, setDismissed] = useLocalStorage<string[]>({
    key: `swarmdeck.dismissedPins.${connection.id}`,
    defaultValue: [],
    getInitialValueInEffect: false,
  })
  const unpinned = useMemo(() => {
    const hidden = new Set(withDismissed ? [] : dismissed)
    return findUnpinned({ services, nodesById, tasksByService }, isAddingNode).filter(
      ({ service }) => !hidden.has(service),
    )
  }, [services, nodesById, tasksByService, dismissed, withDismissed, isAddingNode])
  const candidates = isAllowed ? unpinned.slice(0, MAX_PINS) : []
  const { data: confirmed } = useQuery({
    ...localDataQuery(useClient(), connection.id, candidates),
    enabled: candidates.length > 0,
    placeholderData: keepPreviousData,
  })
  const pins = candidates.filter(({ service }) => confirmed?.includes(service))
  if (pins.length === 0) return null
  const names = pins.map(({ service }) => service)
  return {
    pins,
    title:
      pins.length === 1 ? 'Keep a service with its data' : `Keep ${pins.length} services with their data`,
    details: [
      `${nodesById.size > 1 ? 'After a crash or reboot' : 'Once a second node joins'}, Swarm can start ${formatList(names, MAX_LISTED_NAMES)} on another node with empty storage.`,
      'A pin keeps a service on its current node, and needs no restart.',
    ],
    dismiss: () => setDismissed([...dismissed, ...unpinned.map(({ service }) => service)]),
  }
}
