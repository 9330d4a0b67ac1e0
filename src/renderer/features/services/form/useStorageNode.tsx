// Offers a storage node if the form gives a service its first local data.
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useEffect, useEffectEvent, useState } from 'react'
import { getFindingTone } from '#shared/compose/planSummary.ts'
import type { ServiceStorageInput } from '#shared/contract/stacks.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { PlannedNodeSelect } from '../../storage/StorageNodeSelect.tsx'
import classes from './ServiceForm.module.css'

const PLACEMENT_FIELD =
  /^(?:name|image|mode|replicas|mounts|constraints|ports|labels|maxPerNode|reservations|update|logging)\b/

/** Omits the fields that do not affect placement, because each request contacts every node and the registry. */
function toQueryKey(form: ServiceStorageInput['form']) {
  const [fields, changes = []] =
    'draft' in form ? [form.draft, form.draft.settings] : [{ name: form.service }, form.changes]
  return [
    Object.entries(fields).filter(([field]) => PLACEMENT_FIELD.test(field)),
    changes.filter(({ field }) => PLACEMENT_FIELD.test(field)),
  ]
}

/** @param input must keep its identity between renders. Null if no mount could need a node. */
export function useStorageNode(input: ServiceStorageInput['form'] | null) {
  const form = useDisabledReason() === null ? input : null
  const client = useClient()
  const connectionId = useConnectionId()
  const [node, setNode] = useState<string | null>()
  const [debounced] = useDebouncedValue(form, 300)
  const query = useQuery({
    queryKey: [...keys.connection(connectionId), 'storageNode', debounced && toQueryKey(debounced), node],
    queryFn: ({ signal }) =>
      debounced && client.stacks.planStorage({ connectionId, form: debounced, node }, { signal }),
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
    retry: false,
  })
  const storage = form && query.data
  const error = form && query.error
  const isPending = form !== null && (form !== debounced || query.isFetching || query.isPlaceholderData)
  return {
    isPending,
    hasFailed: error !== null,
    constraint: storage?.constraint ?? null,
    warnings: (storage?.findings ?? []).map((each): Consequence => ({
      tone: getFindingTone(each),
      text: each.message,
      detail: each.hint,
    })),
    field: (error ?? storage) && (
      <div className={classes.storage}>
        {error && (
          <ErrorNotice
            title="Could not choose a storage node."
            error={errorData(error)}
            onRetry={() => void query.refetch()}
          />
        )}
        {storage && (
          <PlannedNodeSelect
            label="Storage node"
            description={storage.description}
            storage={storage}
            pending={isPending ? node : undefined}
            onChange={setNode}
          />
        )}
      </div>
    ),
  }
}

/** Delays `send` until the storage node is known. If a new warning appears meanwhile, the user must confirm again. */
export function useSendWithStorage(storage: ReturnType<typeof useStorageNode>, send: () => void) {
  const [seen, setSeen] = useState<readonly string[] | null>(null)
  const warnings = storage.warnings.map(({ text }) => text)
  const finish = useEffectEvent(() => {
    setSeen(null)
    if (!storage.hasFailed && warnings.every((each) => seen?.includes(each))) send()
  })
  const isDue = seen !== null && !storage.isPending
  useEffect(() => {
    // The request must use the values of the render that has the pin.
    // oxlint-disable-next-line react/set-state-in-effect
    if (isDue) finish()
  }, [isDue])
  return { isWaiting: seen !== null, request: () => setSeen(warnings) }
}
