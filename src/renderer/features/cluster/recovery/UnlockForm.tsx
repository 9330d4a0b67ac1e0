// Unlocks all managers with the saved key or an entered one. The form clears the key after a successful submit,
// so that the key does not stay in the page.
import { Button, PasswordInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { useSwarmOperations } from '#api/useSwarmDetails.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import typography from '#ui/typography.module.css'
import { useBlockedWithoutConnection } from '../../actions/useDisabledReason.ts'
import classes from './Recovery.module.css'

interface UnlockFormProps {
  readonly connectionId: string
  readonly onAccepted: () => void
  readonly onCancel?: () => void
}

export function UnlockForm({ connectionId, onAccepted, onCancel }: UnlockFormProps) {
  const client = useClient()
  // A running unlock may restart Docker, which briefly locks a manager again.
  const isUnlocking = useSwarmOperations(connectionId).some(
    ({ action, state }) => action.kind === 'swarm.unlock' && state === 'running',
  )
  const blocked =
    useBlockedWithoutConnection(connectionId) ?? (isUnlocking ? 'The managers are being unlocked' : null)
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
      action: { kind: 'swarm.unlock', allManagers: true, ...(from === 'typed' && { key }) },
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
      {form.failure !== null && <ErrorNotice error={form.failure} title="The swarm could not be unlocked." />}
      <span className={typography.note}>
        If unlocking breaks a manager’s overlay networks, Docker will restart on that manager.
      </span>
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
        {onCancel && (
          <Button variant="default" onClick={onCancel}>
            Cancel
          </Button>
        )}
      </div>
    </form>
  )
}
