// Warns that a backup rule cannot move to the always-on host, and changes its destination so that it can.
import { Button, Select } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { AppError } from '#shared/errors.ts'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import { firstOf } from '#shared/util/streams.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { DestinationForm } from '../backups/DestinationForm.tsx'
import { isOnOneMachine } from '../backups/destinationValues.ts'
import { destinationsQuery } from '../backups/useBackups.ts'
import classes from './AlwaysOn.module.css'

export interface LocalBackup {
  readonly connectionId: string
  readonly ruleId: string
  readonly name: string
  readonly destination: string
}

export const findLocalBackups = (plans: readonly AlwaysOnMove[]): LocalBackup[] =>
  plans.flatMap(({ connectionId, name: cluster, obstacle, staying }) =>
    staying.flatMap(({ name, backup }) =>
      backup && obstacle === null
        ? { ...backup, connectionId, name: `“${name}”${plans.length > 1 ? ` in ${cluster}` : ''}` }
        : [],
    ),
  )

interface NoticesProps {
  readonly backups: readonly LocalBackup[]
  readonly onChange: (backup: LocalBackup) => void
}

export const LocalBackupNotices = ({ backups, onChange }: NoticesProps) =>
  backups.map((backup) => (
    <AttentionNotice
      key={backup.ruleId}
      tone="warn"
      title={`${backups.length === 1 ? 'Your backup' : backup.name} still depends on this computer`}
      actions={
        <Button size="xs" variant="default" onClick={() => onChange(backup)}>
          Change destination…
        </Button>
      }
    >
      The host cannot reach its destination, “{backup.destination}”.
    </AttentionNotice>
  ))

interface ChangeDestinationProps {
  readonly backup: LocalBackup
  readonly onChanged: () => void
  readonly onCancel: () => void
}

/** Cannot clash with a destination's name, which contains no slashes. */
const NEW_DESTINATION = '/new'

export function ChangeDestination({ backup, onChanged, onCancel }: ChangeDestinationProps) {
  const { connectionId, ruleId } = backup
  const client = useClient()
  const queryClient = useQueryClient()
  const saved = useQuery({ ...destinationsQuery(client, connectionId), gcTime: 0 })
  const [choice, setChoice] = useState<string | null>(null)
  const change = useMutation({
    mutationFn: async (destination: string) => {
      const { rules } = await firstOf(client.automation.watch({ connectionId }))
      const actions = rules
        .find(({ id }) => id === ruleId)
        ?.actions.map((each) =>
          'destination' in each && each.destination === backup.destination ? { ...each, destination } : each,
        )
      if (actions === undefined)
        throw new AppError('engine.notFound', `The rule ${backup.name} no longer exists.`)
      await client.automation.change({ id: ruleId, to: { actions } })
    },
    onSuccess: onChanged,
  })
  if (saved.isPending) return <LoadingRows label="Loading destinations" rows={3} />
  if (saved.isError)
    return <ErrorNotice error={errorData(saved.error)} onRetry={() => void saved.refetch()} />
  // Without a passphrase, the rule could no longer save stack files and secrets.
  const needsPassphrase = saved.data.some(({ name, encrypted }) => name === backup.destination && encrypted)
  const names = saved.data.flatMap(({ name, place, encrypted, isHostOnly }) =>
    isOnOneMachine(place) || isHostOnly || (needsPassphrase && !encrypted) ? [] : name,
  )
  const chosen = choice ?? names[0] ?? NEW_DESTINATION
  return (
    <div className={classes.content}>
      <p>
        Choose where {backup.name} saves its next backups. Existing backups stay in “{backup.destination}”.
      </p>
      {names.length > 0 && (
        <Select
          label="Save to"
          data={[...names, { value: NEW_DESTINATION, label: 'A new destination' }]}
          value={chosen}
          onChange={setChoice}
          allowDeselect={false}
        />
      )}
      {chosen === NEW_DESTINATION ? (
        <DestinationForm
          connectionId={connectionId}
          destination={null}
          forMove={{ needsPassphrase }}
          onSaved={(name) => {
            setChoice(name)
            void queryClient.invalidateQueries(destinationsQuery(client, connectionId))
            change.mutate(name)
          }}
          onCancel={onCancel}
        />
      ) : (
        <form
          className={classes.content}
          onSubmit={(event) => {
            event.preventDefault()
            change.mutate(chosen)
          }}
        >
          {change.isError && (
            <ErrorNotice error={errorData(change.error)} title="The rule was not changed." />
          )}
          <DialogFooter submitLabel="Change destination" onCancel={onCancel} isPending={change.isPending} />
        </form>
      )}
    </div>
  )
}
