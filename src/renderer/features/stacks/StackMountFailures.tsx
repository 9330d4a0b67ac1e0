// Shows the volumes that a stack's services could not mount. To avoid needless requests, the list is fetched
// only while a service reports a problem. It is fetched again when the problem changes.
import { useQuery } from '@tanstack/react-query'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { FailedMounts } from '../storage/FailedMounts.tsx'
import classes from './StackPage.module.css'

export interface StackMountFailuresProps {
  readonly connectionId: string
  readonly stack: string
  readonly services: readonly Service[]
}

export function StackMountFailures({ connectionId, stack, services }: StackMountFailuresProps) {
  const client = useClient()
  const reasons = services.flatMap(({ name, reason }) =>
    reason === null ? [] : `${name} ${reason.plain} ${reason.engine ?? ''}`,
  )
  const { data } = useQuery({
    queryKey: ['c', connectionId, 'failed-mounts', stack, reasons],
    queryFn: ({ signal }) => client.volumes.failures({ connectionId, stack }, { signal }),
    enabled: reasons.length > 0,
    placeholderData: (before) => before,
    staleTime: 0,
  })
  if (reasons.length === 0 || data === undefined || data.length === 0) return null
  return (
    <div className={classes.mounts}>
      <FailedMounts connectionId={connectionId} failures={data} />
    </div>
  )
}
