// Lists, adds, edits and removes backup destinations.
import { Button } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatBytes, formatList, formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { DisabledFieldset } from '#ui/form/DisabledFieldset.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import typography from '#ui/typography.module.css'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { formatLocation } from './backupLabels.ts'
import { DestinationForm } from './DestinationForm.tsx'
import { destinationsQuery, useDemoDisabledReason } from './useBackups.ts'
import { useOwnName } from './useMachineNames.ts'
import { MissingHostNote } from './MissingHostNote.tsx'
import classes from './Backups.module.css'

export const openDestinations = (connectionId: string, onChanged: () => void): void =>
  openDialog(
    'Destinations',
    ({ close }) => <Destinations connectionId={connectionId} onChanged={onChanged} onClose={close} />,
    600,
  )

export const openPassphrase = (
  connectionId: string,
  destination: DestinationState,
  onSaved: () => void,
): void =>
  openDialog(`Enter the passphrase of ${destination.name}`, ({ close }) => (
    <DestinationForm
      connectionId={connectionId}
      destination={destination}
      onSaved={() => {
        onSaved()
        close()
      }}
      onCancel={close}
    />
  ))

interface DestinationsProps {
  readonly connectionId: string
  readonly onChanged: () => void
  readonly onClose: () => void
}

function Destinations({ connectionId, onChanged, onClose }: DestinationsProps) {
  const client = useClient()
  const queryClient = useQueryClient()
  const list = useQuery(destinationsQuery(client, connectionId))
  const isPartial = isHostMissing(useClusterHost(connectionId))
  const demoBlock = useDemoDisabledReason(connectionId)
  const blocked = useGlobalRoleBlock() ?? demoBlock
  const [editedDestination, setEditedDestination] = useState<DestinationState | 'new' | null>(null)
  const handleChange = () => {
    void queryClient.invalidateQueries(destinationsQuery(client, connectionId))
    onChanged()
  }
  if (editedDestination !== null)
    return (
      <DestinationForm
        connectionId={connectionId}
        destination={editedDestination === 'new' ? null : editedDestination}
        onSaved={() => {
          handleChange()
          setEditedDestination(null)
        }}
        onCancel={() => setEditedDestination(null)}
      />
    )
  return (
    <div className={classes.form}>
      <MissingHostNote connectionId={connectionId} />
      {list.error !== null && <ErrorNotice error={errorData(list.error)} />}
      {list.isPending && <LoadingRows label="Loading destinations" rows={2} />}
      {list.data?.length === 0 && !isPartial && <p className={classes.intro}>No destinations yet.</p>}
      {list.data !== undefined && list.data.length > 0 && (
        <DisabledFieldset reason={blocked}>
          <ul className={classes.destinations} aria-label="Destinations">
            {list.data.map((each) => (
              <Destination
                key={each.name}
                destination={each}
                onEdit={() => setEditedDestination(each)}
                onRemove={() => {
                  client.backups
                    .removeDestination({ name: each.name })
                    .finally(handleChange)
                    .catch(notifyError)
                }}
              />
            ))}
          </ul>
        </DisabledFieldset>
      )}
      <div className={classes.footer}>
        <span className={classes.note} />
        <Button variant="default" size="md" onClick={onClose}>
          Close
        </Button>
        <DisabledReason reason={blocked}>
          <Button size="md" onClick={() => setEditedDestination('new')}>
            Add…
          </Button>
        </DisabledReason>
      </div>
    </div>
  )
}

interface DestinationProps {
  readonly destination: DestinationState
  readonly onEdit: () => void
  readonly onRemove: () => void
}

function Destination({ destination, onEdit, onRemove }: DestinationProps) {
  const { name, encrypted, incremental, problem, seenAt, copies, incrementalCopies, storedBytes } =
    destination
  const { rules = [], lacksPassphrase } = destination
  const ownName = useOwnName()
  const [isConfirming, setConfirming] = useState(false)
  if (isConfirming)
    return (
      <li>
        <div className={classes.destination} role="alert">
          <strong>Remove {name}?</strong>
          <span>
            {rules.length > 0
              ? `It is used by ${formatList(rules.map((rule) => `“${rule}”`))}. First change or remove ${rules.length === 1 ? 'that rule' : 'those rules'} on the Automation page.`
              : 'Backups at this destination will not be deleted, but Swarmdeck will no longer list them.'}
            {encrypted &&
              rules.length === 0 &&
              ' The saved passphrase will be deleted. You will need the passphrase to restore these backups.'}
          </span>
        </div>
        <Button key="keep" size="xs" variant="default" onClick={() => setConfirming(false)} autoFocus>
          Keep
        </Button>
        <Button
          variant="default"
          key="remove"
          size="xs"
          color="red"
          aria-label={`Remove ${name}`}
          disabled={rules.length > 0}
          onClick={onRemove}
        >
          Remove
        </Button>
      </li>
    )
  return (
    <li>
      <div className={classes.destination}>
        <strong>{name}</strong>
        <span>{formatLocation(destination, ownName)}</span>
        <span className={typography.faint}>
          {copies === 0 ? 'No backups' : formatPlural(copies, 'backup')}
          {copies > 0 && incrementalCopies === undefined && `, ${formatBytes(storedBytes)}`}
          {incremental === true && ', incremental'}
          {encrypted && ', encrypted'}
          {destination.host !== undefined && `, used by ${destination.host}`}
          {seenAt !== null && (
            <>
              , last seen <RelativeTime at={seenAt} suffix="ago" />
            </>
          )}
        </span>
        {lacksPassphrase && <StatusLabel status="bad">The passphrase is missing.</StatusLabel>}
        {problem !== null && (
          <StatusLabel status="bad">
            {problem.message} {problem.hint}
          </StatusLabel>
        )}
      </div>
      <Button size="xs" variant="default" aria-label={`Edit ${name}`} onClick={onEdit}>
        Edit…
      </Button>
      <Button size="xs" variant="default" aria-label={`Remove ${name}`} onClick={() => setConfirming(true)}>
        Remove…
      </Button>
    </li>
  )
}
