// Changes a project's domains. It deploys the live revision again, so it needs no folder and runs no migration.
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { readRoute } from '#shared/compose/projectDomains.ts'
import { RUN_ONCE_LABEL, type Service } from '#shared/model/swarm/service.ts'
import { isRelay } from '#shared/network/portRelay.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { ClusterContext, useLiveCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { ActionForm } from '../../actions/ActionForm.tsx'
import { toAddressValues } from '../../addresses/addressValues.ts'
import { nameInFile } from '../plan/planLabels.ts'
import { listSites } from './AddressPanel.tsx'
import { DomainFields } from './DomainFields.tsx'
import { toDomainOptions, TYPING_DELAY_MS, type DomainValues } from '../../stackDrafts/domainValues.ts'

interface AddressDialogProps {
  readonly connectionId: string
  readonly stack: string
  readonly services: readonly Service[]
  /** The ID of the live revision. */
  readonly revision: string
  readonly onClose: () => void
}

export function AddressDialog(props: AddressDialogProps) {
  const store = useLiveCluster(props.connectionId)
  return <ClusterContext value={store}>{store !== null && <AddressForm {...props} />}</ClusterContext>
}

function AddressForm({ connectionId, stack, services, revision, onClose }: AddressDialogProps) {
  const client = useClient()
  const names = listSites(
    services.filter(({ labels }) => !(RUN_ONCE_LABEL in labels) && !isRelay({ Labels: labels })),
  ).map((name) => nameInFile(stack, name))
  const routed = services.flatMap(({ name, labels }) => {
    const route = readRoute(name, labels)
    return route === null ? [] : { ...toAddressValues(route), service: nameInFile(stack, name), port: '' }
  })
  const [initial] = useState<DomainValues>({
    rows:
      routed.length > 0
        ? routed.toSorted((a, b) => (a.path ?? '').localeCompare(b.path ?? ''))
        : [{ service: names[0] ?? '', text: '', port: '' }],
    email: '',
  })
  const [values, setValues] = useState(initial)
  const [settled] = useDebouncedValue(values, TYPING_DELAY_MS)
  const { data: options, errors = {} } = toDomainOptions(settled, routed)
  const isReady = options !== undefined && JSON.stringify(settled) !== JSON.stringify(initial)
  const plan = useQuery({
    queryKey: ['domain plan', connectionId, revision, options],
    queryFn: ({ signal }) =>
      client.stacks.planRevision({ connectionId, stack, revision, prune: false, ...options }, { signal }),
    enabled: isReady,
    gcTime: 0,
    staleTime: Infinity,
    retry: false,
  })
  return (
    <ActionForm
      connectionId={connectionId}
      actions={plan.data === undefined ? [] : [{ kind: 'stack.deploy', stack, plan: plan.data.id }]}
      isReady={isReady && plan.error === null}
      isDebouncing={settled !== values || plan.isFetching}
      onRecheck={() => void plan.refetch()}
      confirm={`Deploy ${stack}`}
      onClose={onClose}
    >
      <DomainFields
        services={names}
        values={values}
        saved={routed}
        errors={settled === values ? errors : {}}
        onChange={setValues}
      />
      {plan.error !== null && <ErrorNotice error={errorData(plan.error)} />}
    </ActionForm>
  )
}
