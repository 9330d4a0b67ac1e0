// Edits the default SSH settings for all servers in a setup, and saves them as the user types. Passwords are
// sent separately and then cleared from the form.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { sharedLogin, type SharedLogin } from '../../../../shared/model/setup/setup.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { appInfoQuery } from '../../../api/queries.ts'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import type { Validated } from '../../../ui/form/validation.ts'
import { StatusLabel } from '../../../ui/status/StatusLabel.tsx'
import { formatPlural } from '../../../ui/format.ts'
import typography from '../../../ui/typography.module.css'
import { SshHostFields } from '../../connections/SshHostFields.tsx'
import { JumpHostFields } from '../../connections/JumpHostFields.tsx'
import {
  fieldOf,
  validateConnectionForm,
  emptyForm,
  toConnectionForm,
  type HopForm,
} from '../../connections/connectionForm.ts'
import { describeSecretStorage } from '../../connections/secretStorageNote.ts'
import { CollapsiblePanel } from '../CollapsiblePanel.tsx'
import { useSetup } from '../setupContext.ts'
import classes from '../Setup.module.css'

export function DefaultSshSettingsPanel() {
  const { setup, change, waitForSave } = useSetup()
  const client = useClient()
  const app = useQuery(appInfoQuery(client))
  const { shared, machines } = setup.choices
  const form = useFormState({
    initial: toSharedLoginForm(shared),
    validate: (each) => parseSharedLoginForm(each, shared),
  })
  const { values, errors } = form
  // `addHosts` can change the shared SSH username outside this form. If it does, update the input.
  const [user, setUser] = useState(shared.user)
  if (user !== shared.user) {
    setUser(shared.user)
    if (values.login.user.trim() !== shared.user) form.set({ login: { ...values.login, user: shared.user } })
  }
  const [isSaved, setSaved] = useState(false)
  const sharedLoginMachines = machines.filter((each) => each.way.kind === 'shared')
  const missingCount = sharedLoginMachines.filter((each) => setup.secretsMissing.includes(each.id)).length
  const hops = [values.login, ...values.jump]
  // The API never returns secrets, so infer that the shared password is saved if no server reports it
  // missing. This does not work for a key passphrase, whose absence is noticed only when the key is used.
  const isSecretSaved =
    isSaved ||
    (sharedLoginMachines.length > 0 && missingCount === 0 && hops.some((hop) => hop.auth === 'password'))
  const hasSecret = hops.some((hop) => hop.auth === 'key' || hop.auth === 'password')

  const edit = (changes: Partial<SharedLoginForm>) => {
    form.set(changes)
    const { data } = parseSharedLoginForm({ ...values, ...changes }, shared)
    if (data !== undefined && JSON.stringify(data) !== JSON.stringify(shared)) change({ shared: data })
  }
  /** Sends the passwords when the user presses Enter or leaves a field, so that partial input is not sent. */
  const submitSecrets = () => {
    const secrets = getEnteredSecrets(values)
    if (secrets.length === 0 || !form.isValid) return
    form.set(clearSecrets(values))
    form.submit(async () => {
      await waitForSave()
      for (const { hop, secret } of secrets) {
        await client.setup.provideSecret({ id: setup.id, machineId: null, hop, secret })
      }
      setSaved(true)
    })
  }
  return (
    <CollapsiblePanel
      title="Login"
      summary={`${shared.user}, ${authLabels[shared.auth.kind]}${formatJumpHosts(shared)}`}
      forceOpen={Object.keys(errors).length > 0}
    >
      <form
        className={classes.fields}
        aria-label="Shared login"
        onSubmit={(event) => {
          event.preventDefault()
          submitSecrets()
        }}
        onBlur={submitSecrets}
        noValidate
      >
        <SshHostFields
          hop={values.login}
          onChange={(login) => edit({ login })}
          errors={errors}
          path="target"
          secretKnown={isSecretSaved}
          withHost={false}
        />
        <JumpHostFields
          jump={values.jump}
          onChange={(jump) => edit({ jump })}
          errors={errors}
          secretKnown={isSecretSaved}
        />
        {hasSecret && (
          <div role="status" className={typography.note}>
            {missingCount > 0 ? (
              <StatusLabel status="warn">
                The password is missing for {formatPlural(missingCount, 'server')}
              </StatusLabel>
            ) : (
              describeSecretStorage(app.data?.secrets ?? null)
            )}
          </div>
        )}
        {form.failure !== null && (
          <ErrorNotice error={form.failure} title="The password could not be saved." />
        )}
        <p className={typography.note}>
          These SSH settings apply to every server that has no custom settings. Installing Docker and changing
          firewall rules requires root or a user with sudo access.
        </p>
        <button type="submit" className={typography.visuallyHidden} tabIndex={-1}>
          Save password
        </button>
      </form>
    </CollapsiblePanel>
  )
}

const authLabels: Readonly<Record<SharedLogin['auth']['kind'], string>> = {
  auto: 'with your SSH agent or default keys',
  agent: 'with your SSH agent',
  key: 'with a key file',
  password: 'with a password',
  interactive: 'with interactive prompts',
}

const formatJumpHosts = ({ jump }: SharedLogin): string =>
  jump.length === 0 ? '' : ` through ${jump.map((hop) => hop.host).join(', ')}`

interface SharedLoginForm {
  readonly login: HopForm
  readonly jump: readonly HopForm[]
}

/** The shared SSH settings have no host. This placeholder satisfies the endpoint form, which requires a host. */
const placeholderHost = 'machine'

function toSharedLoginForm(shared: SharedLogin): SharedLoginForm {
  const { target, jump } = toConnectionForm({
    name: '',
    readOnly: false,
    endpoint: { kind: 'ssh', host: placeholderHost, ...shared, socket: '/var/run/docker.sock' },
  })
  return { login: target, jump }
}

/** The result contains no passwords or passphrases, because `submitSecrets` sends them separately. */
function parseSharedLoginForm(
  { login, jump }: SharedLoginForm,
  current: SharedLogin,
): Validated<SharedLogin> {
  const withoutSecret = (hop: HopForm): HopForm => ({ ...hop, secret: '' })
  const result = validateConnectionForm(
    {
      ...emptyForm(),
      name: placeholderHost,
      target: { ...withoutSecret(login), host: placeholderHost },
      jump: jump.map(withoutSecret),
    },
    { kind: 'ssh', host: placeholderHost, ...current, socket: '/var/run/docker.sock' },
  )
  if ('errors' in result) return result
  const parsed = sharedLogin.safeParse(result.draft.endpoint)
  if (parsed.success) return { data: parsed.data }
  const issue = parsed.error.issues[0]
  return {
    errors: { [fieldOf('ssh', ['endpoint', ...(issue?.path.map(String) ?? [])])]: issue?.message ?? '' },
  }
}

/**
 * Returns the passwords and passphrases that the user entered for each SSH hop. The server is hop 0. Jump hosts
 * are numbered from 1.
 */
const getEnteredSecrets = ({ login, jump }: SharedLoginForm) =>
  [login, ...jump].flatMap(({ secret, auth }, hop) =>
    secret !== '' && (auth === 'password' || auth === 'key') ? [{ hop, secret }] : [],
  )

const clearSecrets = ({ login, jump }: SharedLoginForm): SharedLoginForm => ({
  login: { ...login, secret: '' },
  jump: jump.map((hop) => ({ ...hop, secret: '' })),
})
