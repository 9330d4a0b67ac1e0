import { PasswordInput, TextInput } from '@mantine/core'
import type { FieldErrors } from '#ui/form/validation.ts'
import { PathInput } from '#ui/form/PathInput.tsx'
import { expandTlsAddress, isSameLogin, type ConnectionForm } from './connectionForm.ts'
import { SshHostFields } from './SshHostFields.tsx'
import { JumpHostFields } from './JumpHostFields.tsx'
import dialog from './Dialog.module.css'

export interface EndpointFieldsProps {
  readonly form: ConnectionForm
  readonly onChange: (patch: Partial<ConnectionForm>) => void
  readonly errors: FieldErrors
  readonly autoFocus: boolean
  /** Set to false to hide the Docker socket field. */
  readonly hasEngine?: boolean
}

export function EndpointFields(props: EndpointFieldsProps) {
  if (props.form.kind === 'ssh') return <SshFields {...props} />
  return props.form.kind === 'local' ? <LocalFields {...props} /> : <TlsFields {...props} />
}

function SshFields({
  form,
  onChange,
  errors,
  autoFocus,
  hasEngine: showsDockerSocket = true,
}: EndpointFieldsProps) {
  return (
    <>
      <fieldset className={dialog.group}>
        <SshHostFields
          hop={form.target}
          onChange={(target) => onChange({ target })}
          onJump={(jump, target) => onChange({ target, jump: [...form.jump, ...jump] })}
          errors={errors}
          path="target"
          autoFocus={autoFocus}
        />
        {form.target.user.trim() !== 'root' && <SudoField form={form} onChange={onChange} />}
        {showsDockerSocket && (
          <TextInput
            label="Remote Docker socket"
            value={form.remoteSocket}
            onChange={(event) => onChange({ remoteSocket: event.currentTarget.value })}
            error={errors['remoteSocket']}
            autoComplete="off"
            spellCheck={false}
          />
        )}
      </fieldset>
      <JumpHostFields jump={form.jump} onChange={(jump) => onChange({ jump })} errors={errors} />
    </>
  )
}

function LocalFields({ form, onChange, errors }: EndpointFieldsProps) {
  return (
    <>
      <TextInput
        label="Socket"
        description="A unix socket, or a named pipe such as //./pipe/docker_engine"
        value={form.localSocket}
        onChange={(event) => onChange({ localSocket: event.currentTarget.value })}
        error={errors['localSocket']}
        autoComplete="off"
        spellCheck={false}
      />
      {/^\/[^/]/.test(form.localSocket) && <SudoField form={form} onChange={onChange} />}
    </>
  )
}

type SudoFieldProps = Pick<EndpointFieldsProps, 'form' | 'onChange'>

/** The sudo password is used only to back up managers, open firewall ports and control the Docker service. */
function SudoField({ form, onChange }: SudoFieldProps) {
  const { kind, target, savedSudo } = form
  const hasSavedSecret = savedSudo?.kind === kind && (kind !== 'ssh' || isSameLogin(target, savedSudo.target))
  const usesPassword = form.kind === 'ssh' && form.target.auth === 'password'
  return (
    <PasswordInput
      label="Password for sudo (if needed)"
      placeholder={
        hasSavedSecret
          ? 'Leave empty to keep the saved password'
          : usesPassword
            ? 'Same as the login password'
            : ''
      }
      value={form.sudoPassword}
      onChange={(event) => onChange({ sudoPassword: event.currentTarget.value })}
      autoComplete="off"
      visibilityToggleButtonProps={{ 'aria-label': 'Show the password for sudo' }}
    />
  )
}

function TlsFields({ form, onChange, errors, autoFocus }: EndpointFieldsProps) {
  const renderFileField = (field: 'ca' | 'cert' | 'certKey', label: string, placeholder: string) => (
    <PathInput
      kind="file"
      label={label}
      placeholder={placeholder}
      value={form[field]}
      onChange={(path) => onChange({ [field]: path })}
      error={errors[field]}
    />
  )
  return (
    <fieldset className={dialog.group}>
      <div className={dialog.two}>
        <TextInput
          label="Host"
          placeholder="10.20.0.11"
          value={form.tlsHost}
          onChange={(event) => onChange({ tlsHost: event.currentTarget.value })}
          onBlur={() => {
            const parsed = expandTlsAddress(form)
            if (parsed.tlsHost !== form.tlsHost) onChange(parsed)
          }}
          error={errors['tlsHost']}
          autoComplete="off"
          spellCheck={false}
          data-autofocus={autoFocus || undefined}
        />
        <TextInput
          label="Port"
          value={form.tlsPort}
          onChange={(event) => onChange({ tlsPort: event.currentTarget.value })}
          error={errors['tlsPort']}
          inputMode="numeric"
          autoComplete="off"
        />
      </div>
      {renderFileField('ca', 'CA file', '~/.docker/ca.pem')}
      {renderFileField('cert', 'Client certificate file (optional)', '~/.docker/cert.pem')}
      {renderFileField('certKey', 'Client key file (optional)', '~/.docker/key.pem')}
    </fieldset>
  )
}
