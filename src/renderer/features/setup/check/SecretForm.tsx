// An inline prompt for a server's password, passphrase or one-time code.
import { Button, Checkbox, PasswordInput, UnstyledButton } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { useClient } from '../../../api/ApiProvider.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { validIf } from '../../../ui/form/validation.ts'
import typography from '../../../ui/typography.module.css'
import { useSecretsKept } from '../../connections/secretsKept.ts'
import { useSetup } from '../setupContext.ts'
import { alike, answerOf, type SecretAsk } from './secretAsks.ts'
import classes from '../Setup.module.css'

const labels: Readonly<Record<SecretAsk['what'], string>> = {
  password: 'Password for',
  passphrase: 'Key passphrase for',
  code: 'Answer for',
  sudo: 'sudo password for',
}

export interface SecretFormProps {
  readonly ask: SecretAsk
  /** The prompts of all servers, including this one. */
  readonly asks: readonly SecretAsk[]
}

/** If several servers need the same kind of secret, only the first shows a field by default. */
export function SecretForm({ ask, asks }: SecretFormProps) {
  const [isOwn, setOwn] = useState(false)
  const same = alike(asks, ask)
  if (same[0] === ask) return <Field ask={ask} others={same} />
  if (isOwn) return <Field ask={ask} others={[ask]} />
  return (
    <p className={classes.line}>
      <span className={typography.note}>Uses the credentials entered above.</span>
      <UnstyledButton className={classes.link} onClick={() => setOwn(true)}>
        Enter different credentials for {ask.of}
      </UnstyledButton>
    </p>
  )
}

interface FieldProps {
  readonly ask: SecretAsk
  /** The prompts that can share one answer, including `prompt`. */
  readonly others: readonly SecretAsk[]
}

function Field({ ask, others }: FieldProps) {
  const { setup, names, change, saved } = useSetup()
  const client = useClient()
  const kept = useSecretsKept()
  const form = useFormState({
    initial: { secret: '', isForAll: true },
    validate: (values) => validIf(values.secret !== '', values),
  })
  const field = useRef<HTMLInputElement>(null)
  // Take focus unless the user is working in another control.
  useEffect(() => {
    const { activeElement } = document
    if (activeElement === document.body || activeElement?.tagName === 'H1')
      field.current?.focus({ preventScroll: true })
  }, [])
  const submit = form.onSubmit(async ({ secret, isForAll }) => {
    const answered = isForAll ? others : [ask]
    const { choices, secrets } = answerOf(setup.choices, answered, secret)
    if (choices !== null) change(choices)
    await saved()
    for (const each of secrets) await client.setup.provideSecret({ id: setup.id, ...each, secret })
    form.set({ secret: '' })
    await client.setup.check({ id: setup.id, machineIds: answered.map((each) => each.machineId) })
  })
  return (
    <form className={classes.secret} onSubmit={submit} noValidate>
      <div className={classes.secretRow}>
        <PasswordInput
          ref={field}
          label={`${labels[ask.what]} ${ask.of}`}
          description={ask.what === 'code' ? ask.question : kept}
          {...form.text('secret')}
          error={form.isValid ? null : ask.refused}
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
          label={`Use for all ${others.length} servers that need it`}
          description={others.map((each) => names.get(each.machineId) ?? each.of).join(', ')}
          {...form.checkbox('isForAll')}
        />
      )}
      {form.failure !== null && (
        <ErrorNotice error={form.failure} title="The credentials could not be submitted." />
      )}
    </form>
  )
}
