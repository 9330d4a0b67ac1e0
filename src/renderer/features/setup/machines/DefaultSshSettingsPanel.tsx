// Edits the default SSH settings for all servers in a setup, and saves them as the user types. A password stays
// in its field and is sent again after each edit, because a saved password is deleted if its login changes.
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { sharedLogin, type SharedLogin } from '#shared/model/setup/setup.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { formatPlural } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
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
import { withSecrets } from './addMachines.ts'
import classes from '../Setup.module.css'

/** @param onSecrets receives the typed password or passphrase of each hop */
export function DefaultSshSettingsPanel({ onSecrets }: { readonly onSecrets: (secrets: string[]) => void }) {
  const { setup, change, waitForSave } = useSetup()
  const client = useClient()
  const app = useQuery(appInfoQuery(client))
  const { shared, machines } = setup.choices
  const saved = toSharedLoginForm(shared, setup.savedSecrets?.[''])
  const form = useFormState({
    initial: saved,
    validate: (each) => parseSharedLoginForm(each, shared),
  })
  const { values, errors } = form
  // `addHosts` can change the shared SSH username outside this form. If it does, update the input.
  const [user, setUser] = useState(shared.user)
  if (user !== shared.user) {
    setUser(shared.user)
    if (values.login.user.trim() !== shared.user) form.set({ login: { ...values.login, user: shared.user } })
  }
  const sharedLoginMachines = machines.filter((each) => each.way.kind === 'shared')
  const missingCount = sharedLoginMachines.filter((each) => setup.secretsMissing.includes(each.id)).length
  const hops = [values.login, ...values.jump]
  const hasSecret = hops.some((hop) => hop.auth === 'key' || hop.auth === 'password')

  const edit = (changes: Partial<SharedLoginForm>) => {
    form.set(changes)
    const edited = { ...values, ...changes }
    const { data } = parseSharedLoginForm(edited, shared)
    // The hops of an invalid form may differ from the saved hops.
    onSecrets(data === undefined ? [] : [edited.login, ...edited.jump].map(({ secret }) => secret))
    if (data !== undefined && JSON.stringify(data) !== JSON.stringify(shared)) change({ shared: data })
  }
  /** Sends the passwords when the user presses Enter or leaves a field, so that partial input is not sent. */
  const submitSecrets = () => {
    const secrets = hops.map(({ secret }) => secret)
    if (!secrets.some(Boolean) || !form.isValid) return
    change(({ choices }) => ({ shared: withSecrets(choices.shared, secrets) }))
    form.submit(waitForSave)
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
          hop={{ ...values.login, savedFor: saved.login.savedFor }}
          onChange={(login) => edit({ login })}
          errors={errors}
          path="target"
          withHost={false}
        />
        <JumpHostFields
          jump={values.jump.map((hop, index) => ({ ...hop, savedFor: saved.jump[index]?.savedFor }))}
          onChange={(jump) => edit({ jump })}
          errors={errors}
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

function toSharedLoginForm(shared: SharedLogin, savedSecrets: number[] | undefined): SharedLoginForm {
  const { target, jump } = toConnectionForm({
    name: '',
    readOnly: false,
    savedSecrets,
    endpoint: { kind: 'ssh', host: placeholderHost, ...shared, socket: '/var/run/docker.sock' },
  })
  return { login: target, jump }
}

/** The result contains no passwords or passphrases, because `submitSecrets` sends them separately. */
function parseSharedLoginForm(
  { login, jump }: SharedLoginForm,
  current: SharedLogin,
): Validated<SharedLogin> {
  const withoutSecret = (hop: HopForm): HopForm => ({ ...hop, secret: '', savedFor: undefined })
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
