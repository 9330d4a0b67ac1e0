// The manager waits for the unlock key since its engine started: enter it, use the kept one, or give the node up.
import { Button, PasswordInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '../../../api/ApiProvider.tsx'
import { keys } from '../../../api/queries.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { Panel } from '../../../ui/Panel.tsx'
import typography from '../../../ui/typography.module.css'
import { useBlockedWithoutSwarm } from '../../actions/useBlocked.ts'
import { LeaveButton } from './LeaveButton.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import classes from './Recovery.module.css'
import { Situation } from './Situation.tsx'

export function LockedPage({ connection, onLookAgain }: ProblemPageProps) {
  return (
    <Situation
      connection={connection}
      status="hold"
      title={`The swarm on ${connection.name} is locked`}
      why="Autolock is on and its engine was started again: until it is given the unlock key, this manager takes no part in the swarm and runs none of its tasks."
      onLookAgain={onLookAgain}
    >
      <Panel title="Unlock it">
        <UnlockForm connectionId={connection.id} onAccepted={onLookAgain} />
      </Panel>
      <Panel title="The key is lost">
        <div className={classes.form}>
          <p className={classes.why}>
            An unlocked manager of the same swarm still shows it: docker swarm unlock-key, or its Cluster
            page. Where no manager is unlocked, what they know is lost; a backup needs the key of its time
            too. This machine can then only leave, and begin anew.
          </p>
          <div className={classes.row}>
            <LeaveButton force />
          </div>
        </div>
      </Panel>
    </Situation>
  )
}

// Asks for the unlock key, or offers the kept one; what was typed is forgotten as soon as it was taken.

interface UnlockFormProps {
  readonly connectionId: string
  readonly onAccepted: () => void
}

function UnlockForm({ connectionId, onAccepted }: UnlockFormProps) {
  const client = useClient()
  const blocked = useBlockedWithoutSwarm()
  const kept = useQuery({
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
      {kept.data === true && (
        <div className={classes.row}>
          <DisabledReason reason={blocked}>
            <Button
              loading={busy === 'kept'}
              disabled={busy === 'typed'}
              onClick={() => form.submit(() => unlock('kept'))}
            >
              Unlock with the kept key
            </Button>
          </DisabledReason>
          <span className={typography.note}>Swarmdeck keeps the unlock key of this swarm.</span>
        </div>
      )}
      <PasswordInput
        label={kept.data === true ? 'Another unlock key' : 'Unlock key'}
        placeholder="SWMKEY-1-…"
        {...form.text('key')}
        disabled={blocked !== null}
        autoComplete="off"
        visibilityToggleButtonProps={{ 'aria-label': 'Show the key' }}
      />
      {form.failure !== null && <ErrorNotice error={form.failure} title="The manager stays locked." />}
      <CommandLine commands="docker swarm unlock" />
      <div className={classes.row}>
        <DisabledReason reason={blocked}>
          <Button
            type="submit"
            {...(kept.data === true ? { variant: 'default' } : {})}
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
