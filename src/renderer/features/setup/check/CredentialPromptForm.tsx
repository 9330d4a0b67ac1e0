// An inline prompt for a server's password, passphrase or one-time code.
import { Button, Checkbox, PasswordInput, UnstyledButton } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import typography from '#ui/typography.module.css'
import { useSecretStorageNote } from '../../connections/secretStorageNote.ts'
import { useSetup } from '../setupContext.ts'
import { similarPrompts, toSubmission, type SecretPrompt } from './credentialPrompts.ts'
import classes from '../Setup.module.css'

const labels: Readonly<Record<SecretPrompt['kind'], string>> = {
  password: 'Password for',
  passphrase: 'Key passphrase for',
  code: 'Login response for',
  sudo: 'sudo password for',
}

export interface SecretFormProps {
  readonly prompt: SecretPrompt
  /** The pending password prompts for all servers, including `prompt`. */
  readonly prompts: readonly SecretPrompt[]
}

/** If several servers need the same kind of secret, only the first server shows an input field by default. */
export function CredentialPromptForm({ prompt, prompts }: SecretFormProps) {
  const [usesOwnSecret, setUsesOwnSecret] = useState(false)
  const matchingPrompts = similarPrompts(prompts, prompt)
  if (matchingPrompts[0] === prompt) return <SecretField prompt={prompt} others={matchingPrompts} />
  if (usesOwnSecret) return <SecretField prompt={prompt} others={[prompt]} />
  return (
    <p className={classes.line}>
      <span className={typography.note}>Uses the credentials entered above.</span>
      <UnstyledButton className={classes.link} onClick={() => setUsesOwnSecret(true)}>
        Enter different credentials for {prompt.target}
      </UnstyledButton>
    </p>
  )
}

interface SecretFieldProps {
  readonly prompt: SecretPrompt
  /** All prompts that the entered secret can answer, including `prompt`. */
  readonly others: readonly SecretPrompt[]
}

function SecretField({ prompt, others }: SecretFieldProps) {
  const { setup, names, change, waitForSave } = useSetup()
  const client = useClient()
  const storageNote = useSecretStorageNote()
  const form = useFormState({
    initial: { secret: '', isForAll: true },
    validate: (values) => validIf(values.secret !== '', values),
  })
  const field = useRef<HTMLInputElement>(null)
  // Focus the password field, unless the user has already focused another control.
  useEffect(() => {
    const { activeElement } = document
    if (activeElement === document.body || activeElement?.tagName === 'H1')
      field.current?.focus({ preventScroll: true })
  }, [])
  const submit = form.onSubmit(async ({ secret, isForAll }) => {
    const answeredPrompts = isForAll ? others : [prompt]
    const { choices, secrets } = toSubmission(setup.choices, answeredPrompts, secret)
    if (choices !== null) change(choices)
    await waitForSave()
    for (const each of secrets) await client.setup.provideSecret({ id: setup.id, ...each, secret })
    form.set({ secret: '' })
    await client.setup.check({ id: setup.id, machineIds: answeredPrompts.map((each) => each.machineId) })
  })
  return (
    <form className={classes.secret} onSubmit={submit} noValidate>
      <div className={classes.secretRow}>
        <PasswordInput
          ref={field}
          label={`${labels[prompt.kind]} ${prompt.target}`}
          description={prompt.kind === 'code' ? prompt.question : storageNote}
          {...form.text('secret')}
          error={form.isValid ? null : prompt.rejection}
          autoComplete="off"
          visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
          className={classes.secretField ?? ''}
        />
        <Button type="submit" variant="default" disabled={!form.isValid} loading={form.isPending}>
          Log in
        </Button>
      </div>
      {others.length > 1 && (
        <Checkbox
          label={`Use these credentials for the ${others.length} servers listed below`}
          description={others.map((each) => names.get(each.machineId) ?? each.target).join(', ')}
          {...form.checkbox('isForAll')}
        />
      )}
      {form.failure !== null && (
        <ErrorNotice error={form.failure} title="The credentials could not be submitted." />
      )}
    </form>
  )
}
