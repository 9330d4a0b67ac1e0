// Shown for a locked manager. The user can enter the key, use the saved key or leave the swarm.
import { Button, PasswordInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '../../../api/ApiProvider.tsx'
import { keys } from '../../../api/queries.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { Panel } from '../../../ui/page/Panel.tsx'
import typography from '../../../ui/typography.module.css'
import { useBlockedWithoutSwarm } from '../../actions/useDisabledReason.ts'
import { LeaveButton } from './LeaveButton.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import classes from './Recovery.module.css'
import { ProblemLayout } from './ProblemLayout.tsx'

export function LockedPage({ connection, onRefresh }: ProblemPageProps) {
  return (
    <ProblemLayout
      connection={connection}
      status="hold"
      title={`The swarm on ${connection.name} is locked`}
      description="Docker restarted with autolock on. Until you enter the unlock key, this manager cannot rejoin the swarm or run tasks."
      onRefresh={onRefresh}
    >
      <Panel title="Unlock the manager">
        <UnlockForm connectionId={connection.id} onAccepted={onRefresh} />
      </Panel>
      <Panel title="If you lost the key">
        <div className={classes.form}>
          <p className={classes.description}>
            Get the key from any unlocked manager of this swarm: run “docker swarm unlock-key” or open its
            Cluster page. If all managers are locked, the swarm state cannot be recovered without the key.
            Restoring a backup also requires the key that was valid when the backup was made. If you cannot
            find the key, leave the swarm and start over.
          </p>
          <div className={classes.row}>
            <LeaveButton force />
          </div>
        </div>
      </Panel>
    </ProblemLayout>
  )
}

// The form clears the unlock key after a successful submit, so that the key does not stay in the page.

interface UnlockFormProps {
  readonly connectionId: string
  readonly onAccepted: () => void
}

function UnlockForm({ connectionId, onAccepted }: UnlockFormProps) {
  const client = useClient()
  const blocked = useBlockedWithoutSwarm()
  const hasSavedKey = useQuery({
    queryKey: [...keys.swarm(connectionId), 'keptKey'],
    queryFn: ({ signal }) => client.swarm.hasKeptUnlockKey({ connectionId }, { signal }),
  })
  const form = useFormState({
    initial: { key: '' },
    toFieldErrors: ({ code, field, message }) =>
      code === 'input.invalid' && field?.endsWith('key') === true ? { key: message } : null,
  })
  const key = form.values.key.trim()
  const [source, setSource] = useState<'kept' | 'typed'>('typed')
  const busy = form.isPending ? source : null
  const unlock = async (from: typeof source) => {
    setSource(from)
    await client.actions.run({
      connectionId,
      action: { kind: 'swarm.unlock', ...(from === 'typed' && { key }) },
    })
    form.set({ key: '' })
    onAccepted()
  }
  const submit = form.onSubmit(() => key !== '' && blocked === null && unlock('typed'))
  return (
    <form onSubmit={submit} className={classes.form} noValidate>
      {hasSavedKey.data === true && (
        <div className={classes.row}>
          <DisabledReason reason={blocked}>
            <Button
              loading={busy === 'kept'}
              disabled={busy === 'typed'}
              onClick={() => form.submit(() => unlock('kept'))}
            >
              Unlock with the saved key
            </Button>
          </DisabledReason>
          <span className={typography.note}>This swarm’s unlock key is saved in Swarmdeck.</span>
        </div>
      )}
      <PasswordInput
        label={hasSavedKey.data === true ? 'Another unlock key' : 'Unlock key'}
        placeholder="SWMKEY-1-…"
        {...form.text('key')}
        disabled={blocked !== null}
        autoComplete="off"
        visibilityToggleButtonProps={{ 'aria-label': 'Show the key' }}
      />
      {form.failure !== null && (
        <ErrorNotice error={form.failure} title="The manager could not be unlocked." />
      )}
      <CommandLine commands="docker swarm unlock" />
      <div className={classes.row}>
        <DisabledReason reason={blocked}>
          <Button
            type="submit"
            {...(hasSavedKey.data === true ? { variant: 'default' } : {})}
            disabled={key === '' || busy === 'kept'}
            loading={busy === 'typed'}
          >
            Unlock swarm
          </Button>
        </DisabledReason>
      </div>
    </form>
  )
}
