// Prompts for a Git server's credentials and saves them encrypted.
import { Button, PasswordInput, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { KeyboardEvent } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import classes from './Apps.module.css'

export interface GitCredentialsFormProps {
  /** The repository URL. */
  readonly url: string
  readonly onSaved: () => void
}

export function GitCredentialsForm({ url, onSaved }: GitCredentialsFormProps) {
  const client = useClient()
  const cache = useQueryClient()
  const form = useFormState({
    initial: { username: '', token: '' },
    validate: (credentials) =>
      validIf(credentials.username.trim() !== '' && credentials.token !== '', credentials),
  })
  const storageNote = useSecretStorageNote()
  const save = () =>
    form.submit(async (credentials) => {
      await client.apps.saveLogin({ url, ...credentials })
      onSaved()
      await cache.invalidateQueries({ queryKey: keys.gitLogins })
    })
  const saveOnEnter = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return
    event.preventDefault()
    event.stopPropagation()
    if (!form.isPending) save()
  }
  const server = URL.parse(url)?.host ?? 'the Git server'
  return (
    // This is a div, because the component is rendered inside other forms, and HTML forms cannot be nested.
    <div
      role="form"
      className={classes.login}
      aria-label={`Credentials for ${server}`}
      onKeyDown={saveOnEnter}
    >
      <div className={classes.pair}>
        <TextInput label={`Username for ${server}`} {...form.text('username')} {...plainText} />
        <PasswordInput label="Access token" {...form.text('token')} autoComplete="new-password" />
      </div>
      {form.failure !== null && <ErrorNotice error={form.failure} />}
      <div>
        <Button variant="default" loading={form.isPending} disabled={!form.isValid} onClick={save}>
          Save and retry
        </Button>
        <p className={classes.faint}>
          Used for all repositories on {server} and never sent to the swarm. {storageNote}
        </p>
      </div>
    </div>
  )
}
