// Lists the changes that were made to a stack's services since Swarmdeck last deployed the stack. Links to a
// deploy plan that reverts those changes.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { nameInFile } from './plan/planLabels.ts'
import classes from './StackPage.module.css'

export interface DriftNoticeProps {
  readonly connectionId: string
  readonly stack: string
}
const MAX_FIELDS_SHOWN = 3

/** Renders nothing if there is no drift or Swarmdeck did not deploy the stack. */
export function DriftNotice({ connectionId, stack }: DriftNoticeProps) {
  const client = useClient()
  const services = useClusterSelect((state) => state.services)
  // The query key includes each service's update time, so a change to any service triggers a refetch.
  const serviceVersions = services.flatMap((each) =>
    each.stack === stack ? [`${each.name} ${each.updatedAt}`] : [],
  )
  const { data } = useQuery({
    queryKey: [...keys.stack(connectionId, stack), 'drift', serviceVersions.toSorted().join()],
    queryFn: ({ signal }) => client.stacks.drift({ connectionId, stack }, { signal }),
    staleTime: Infinity,
    retry: false,
    placeholderData: keepPreviousData,
  })
  const fields = (data?.services ?? []).flatMap(({ service, fields: changed }) =>
    changed.map(
      ({ name, now, after }) =>
        `“${name}” of ${nameInFile(stack, service)} is now ${now ?? 'unset'}${after === null ? '' : ` (was ${after})`}`,
    ),
  )
  if (data === undefined || fields.length === 0) return null
  const hiddenCount = fields.length - MAX_FIELDS_SHOWN
  return (
    <div className={classes.drift} role="status" aria-label="Changed manually">
      <StatusGlyph status="warn" size={14} />
      <span>
        Changed manually since revision {data.revision}: {fields.slice(0, MAX_FIELDS_SHOWN).join('; ')}
        {hiddenCount > 0 && `; and ${hiddenCount} more`}.
      </span>
      <Link to={`${address.editStack(connectionId, stack)}?step=plan`}>See the plan</Link>
    </div>
  )
}
