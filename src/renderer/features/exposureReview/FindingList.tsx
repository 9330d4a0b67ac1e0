import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { ExposureFinding } from '#shared/state/exposure.ts'
import { address } from '#api/pageUrls.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import failure from '../nodes/NodeFailure.module.css'
import { FailureImpactItem } from '../nodes/FailureImpactItem.tsx'
import type { ExposureState } from './useExposure.ts'

interface FindingListProps {
  readonly label: string
  readonly findings: readonly ExposureFinding[]
  readonly exposure: ExposureState
}

export function FindingList({ label, findings, exposure: { connectionId, change } }: FindingListProps) {
  const blocked = useRoleBlock()
  if (findings.length === 0) return null
  return (
    <ul className={failure.list} aria-label={label}>
      {findings.map(({ id, title, reason, fix, action, service, serious, dismissed }) => (
        <FailureImpactItem
          key={id}
          tone={serious && !dismissed ? 'warn' : 'idle'}
          title={
            service === null ? (
              title
            ) : (
              <>
                <Link to={address.service(connectionId, service.name)}>{service.name}</Link>
                {title.slice(service.name.length)}
              </>
            )
          }
          detail={reason}
          remedies={[fix]}
          action={action}
        >
          <DisabledReason reason={blocked}>
            <Button
              size="xs"
              variant="subtle"
              aria-label={`${dismissed ? 'Restore' : 'Dismiss'}: ${title}`}
              onClick={() => change.mutate({ verb: dismissed ? 'restore' : 'dismiss', finding: id })}
            >
              {dismissed ? 'Restore' : 'Dismiss'}
            </Button>
          </DisabledReason>
        </FailureImpactItem>
      ))}
    </ul>
  )
}
