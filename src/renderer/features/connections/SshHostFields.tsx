// Address and authentication fields for one SSH hop. A hop is either the target host or a jump host.
import { PasswordInput, Select, TextInput } from '@mantine/core'
import type { FieldErrors } from '#ui/form/validation.ts'
import { expandHop, isSameLogin, type AuthKind, type HopForm } from './connectionForm.ts'
import dialog from './Dialog.module.css'
import { KeyFileField } from './KeyFileField.tsx'

export interface HopFieldsProps {
  readonly hop: HopForm
  readonly onChange: (hop: HopForm) => void
  readonly errors: FieldErrors
  /** Prefix of this hop's keys in `errors`, such as `target` or `jump.0`. */
  readonly path: string
  readonly autoFocus?: boolean
  /** Set to false to hide the Host field, for example if the credentials apply to several hosts. */
  readonly withHost?: boolean
  /** Receives the jump hosts from a pasted ssh command. Omit if the form does not support them. */
  readonly onJump?: (jump: readonly HopForm[], hop: HopForm) => void
}

const authOptions: readonly { readonly value: AuthKind; readonly label: string }[] = [
  { value: 'auto', label: 'SSH agent, then default keys' },
  { value: 'agent', label: 'SSH agent only' },
  { value: 'key', label: 'Private key file' },
  { value: 'password', label: 'Password' },
  { value: 'interactive', label: 'Keyboard-interactive (one-time codes)' },
]

export function SshHostFields({
  hop,
  onChange,
  errors,
  path,
  autoFocus = false,
  withHost = true,
  onJump,
}: HopFieldsProps) {
  const error = (field: string) => errors[`${path}.${field}`]
  const set = (patch: Partial<HopForm>) => onChange({ ...hop, ...patch })
  /** Splits input such as `root@10.0.0.1:2222` or `ssh …` into the matching fields. */
  const setAddress = (host: string) => {
    const typed = { ...hop, host }
    const parsed = expandHop(typed)
    if (parsed.jump.length === 0) onChange(parsed.hop)
    else if (onJump) onJump(parsed.jump, parsed.hop)
    else onChange(typed)
  }
  const onHostInput = (host: string) => {
    const isPasted = host.length - hop.host.length > 1
    if (isPasted) return setAddress(host)
    const [, user, rest] = /^([^\s@:/\\]+)@(\S+)$/.exec(host) ?? []
    set(user === undefined || rest === undefined ? { host } : { user, host: rest })
  }
  /**
   * Splits the address into separate fields on blur. Skipped if that would change the username or jump hosts:
   * fields could then appear or disappear while the user is clicking another control.
   */
  const onHostBlur = () => {
    const parsed = expandHop(hop)
    if (parsed.hop !== hop && parsed.hop.user === hop.user && parsed.jump.length === 0) onChange(parsed.hop)
  }
  const port = (
    <TextInput
      label="Port"
      value={hop.port}
      onChange={(event) => set({ port: event.currentTarget.value })}
      error={error('port')}
      inputMode="numeric"
      autoComplete="off"
    />
  )
  return (
    <>
      <div className={withHost ? dialog.row : dialog.login}>
        {withHost && (
          <TextInput
            label="Host"
            placeholder="10.20.0.11"
            value={hop.host}
            onChange={(event) => onHostInput(event.currentTarget.value)}
            onKeyDown={(event) => event.key === 'Tab' && setAddress(hop.host)}
            onBlur={onHostBlur}
            error={error('host')}
            autoComplete="off"
            spellCheck={false}
            data-autofocus={autoFocus || undefined}
          />
        )}
        {withHost && port}
        <TextInput
          label="Login"
          placeholder="deploy"
          value={hop.user}
          onChange={(event) => set({ user: event.currentTarget.value })}
          error={error('user')}
          autoComplete="off"
          spellCheck={false}
        />
        {!withHost && port}
      </div>
      <Select
        label="Log in with"
        data={[...authOptions]}
        value={hop.auth}
        onChange={(value) => {
          const auth = authOptions.find((each) => each.value === value)?.value
          if (auth !== undefined) set({ auth, secret: '' })
        }}
        comboboxProps={{ withinPortal: true }}
      />
      {hop.auth === 'key' && (
        <KeyFileField value={hop.keyPath} onChange={(keyPath) => set({ keyPath })} error={error('keyPath')} />
      )}
      {(hop.auth === 'key' || hop.auth === 'password') && (
        <PasswordInput
          label={hop.auth === 'key' ? 'Passphrase (if the key has one)' : 'Password'}
          placeholder={isSameLogin(hop, hop.savedFor) ? 'Leave empty to keep the saved value' : ''}
          value={hop.secret}
          onChange={(event) => set({ secret: event.currentTarget.value })}
          error={error('secret')}
          autoComplete="off"
          visibilityToggleButtonProps={{ 'aria-label': 'Show secret' }}
        />
      )}
      {hop.hostKey !== undefined && (
        <TextInput
          label="Expected host key fingerprint"
          value={hop.hostKey}
          onChange={(event) => set({ hostKey: event.currentTarget.value })}
          error={error('hostKey')}
        />
      )}
    </>
  )
}
