// The fields of a backup destination, which is S3 storage, an SSH host or a folder.
import {
  Checkbox,
  Group,
  Input,
  PasswordInput,
  Radio,
  SegmentedControl,
  Switch,
  TextInput,
} from '@mantine/core'
import { isLoopbackUrl } from '#shared/util/loopback.ts'
import { plainText } from '#ui/form/inputProps.ts'
import type { FormState } from '#ui/form/useFormState.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { PathInput } from '#ui/form/PathInput.tsx'
import { JumpHostFields } from '../connections/JumpHostFields.tsx'
import { hostKeyOf } from '../connections/sshErrorDetails.ts'
import { SshHostFields } from '../connections/SshHostFields.tsx'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import dialog from '../connections/Dialog.module.css'
import { findTargetHost, type DestinationValues } from './destinationValues.ts'
import { SameNodeWarning } from './SameNodeWarning.tsx'
import { useOwnName } from './useMachineNames.ts'
import classes from './Backups.module.css'

interface FieldsProps {
  readonly form: Omit<FormState<DestinationValues, unknown>, 'data' | 'submit' | 'onSubmit'>
}

const KINDS = [
  { value: 's3', label: 'S3 storage' },
  { value: 'ssh', label: 'SSH host' },
  { value: 'folder', label: 'Folder' },
] as const

type TextField = 'path' | 'url' | 'region' | 'bucket' | 'folder' | 'accessKey'

export const KindField = ({ form, hasFolder = true }: FieldsProps & { readonly hasFolder?: boolean }) => (
  <SegmentedControl
    aria-label="Destination type"
    {...form.field('kind')}
    data={KINDS.filter(({ value }) => hasFolder || value !== 'folder').map((each) => ({ ...each }))}
  />
)

interface LocationFieldsProps extends FieldsProps {
  readonly connectionId: string
  /** The always-on host that has the destination, or that can receive a new one. */
  readonly host: string | undefined
  readonly isNew: boolean
  readonly autoFocus?: boolean
}

export function LocationFields({ form, connectionId, host, isNew, autoFocus = false }: LocationFieldsProps) {
  const { values, errors, set } = form
  const { kind } = values
  const ownName = useOwnName()
  const targetHost = findTargetHost(values, host)
  const machine = { folder: targetHost ?? ownName, ssh: values.ssh.target.host, s3: undefined }[kind]
  const folderProps = {
    label: 'Folder',
    placeholder: '/mnt/backups',
    description: `On ${machine}.${targetHost === undefined ? '' : ' The account that runs Swarmdeck there needs write access.'}`,
    autoFocus,
  }
  const renderTextField = (field: TextField, label: string, placeholder: string) => (
    <TextInput label={label} placeholder={placeholder} {...form.text(field)} {...plainText} />
  )
  return (
    <>
      {isNew && host !== undefined && (
        <Radio.Group
          label="Run on"
          value={targetHost === undefined ? 'local' : 'host'}
          onChange={(side) => set({ side: side === 'host' ? 'host' : 'local' })}
        >
          <Group mt={4}>
            <Radio
              value="host"
              label={host}
              disabled={findTargetHost({ ...values, side: 'host' }, host) === undefined}
            />
            <Radio value="local" label="This computer" />
          </Group>
        </Radio.Group>
      )}
      {kind === 'folder' &&
        (targetHost === undefined ? (
          <PathInput kind="folder" {...folderProps} {...form.field('path')} />
        ) : (
          <TextInput {...folderProps} {...form.text('path')} {...plainText} />
        ))}
      {kind === 'ssh' && (
        <>
          <fieldset className={dialog.group}>
            <SshHostFields
              hop={values.ssh.target}
              onChange={(target) => set({ ssh: { ...values.ssh, target } })}
              onJump={(jump, target) =>
                set({ ssh: { ...values.ssh, target, jump: [...values.ssh.jump, ...jump] } })
              }
              errors={errors}
              path="target"
            />
          </fieldset>
          {renderTextField('path', 'Remote folder', '/srv/backups')}
          <JumpHostFields
            jump={values.ssh.jump}
            onChange={(jump) => set({ ssh: { ...values.ssh, jump } })}
            errors={errors}
          />
        </>
      )}
      {kind === 's3' && (
        <>
          <div className={dialog.two}>
            {renderTextField('url', 'Address', 'https://s3.eu-central-1.amazonaws.com')}
            {renderTextField('region', 'Region', 'us-east-1')}
          </div>
          <div className={dialog.two}>
            {renderTextField('bucket', 'Bucket', 'backups')}
            {renderTextField('folder', 'Folder (optional)', 'swarms')}
          </div>
          <div className={dialog.two}>
            {renderTextField('accessKey', 'Access key', '')}
            <PasswordInput
              label="Secret key"
              placeholder={isNew ? '' : 'Leave empty to keep the saved key'}
              {...form.text('secretKey')}
              autoComplete="off"
              visibilityToggleButtonProps={{ 'aria-label': 'Show the secret key' }}
            />
          </div>
        </>
      )}
      <SameNodeWarning connectionId={connectionId} machine={machine} />
    </>
  )
}

interface IncrementalProps extends FieldsProps {
  readonly incremental: boolean
}

export function IncrementalField({ form, incremental }: IncrementalProps) {
  const { kind, url, encrypts, passphrase } = form.values
  if (kind !== 's3') return null
  const isLocal = isLoopbackUrl(url)
  return (
    <Checkbox
      label={isLocal ? 'Incremental backups' : 'Incremental backups (recommended)'}
      description={
        <>
          Nodes upload only changes, directly to the bucket. They receive the access key during a run.
          {isLocal && ' Nodes cannot reach this computer at a localhost address.'}
        </>
      }
      checked={incremental}
      onChange={(event) =>
        // Clearing the checkbox must not discard a passphrase that the user has entered.
        form.set({ incremental: event.currentTarget.checked, encrypts: encrypts || passphrase !== '' })
      }
    />
  )
}

/** The fields for a destination that has no passphrase yet. */
export const NewPassphraseFields = ({ form, isRequired }: FieldsProps & { readonly isRequired: boolean }) => (
  <>
    {!isRequired && <Switch label="Encrypt backups with a passphrase" {...form.checkbox('encrypts')} />}
    {(isRequired || form.values.encrypts) && (
      <div className={classes.passphrase}>
        <div className={classes.pair}>
          <PasswordInput
            label="Passphrase"
            {...form.text('passphrase')}
            autoComplete="new-password"
            visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase' }}
          />
          <PasswordInput
            label="Repeat the passphrase"
            {...form.text('repeatedPassphrase')}
            autoComplete="new-password"
            visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase confirmation' }}
          />
        </div>
        <Input.Description>
          Keep it in your password manager. You cannot restore without it.
        </Input.Description>
      </div>
    )}
  </>
)

/** Shows why the form failed, or asks the user to verify the key of a new SSH host. */
export function DestinationFailure({
  form,
  title,
  onRetry,
}: FieldsProps & { readonly title: string; readonly onRetry: () => void }) {
  const { failure, values } = form
  if (failure === null) return null
  const hostKey = failure.code === 'ssh.hostKeyUnknown' ? hostKeyOf(failure) : null
  return hostKey === null ? (
    <ErrorNotice error={failure} title={title} />
  ) : (
    <VerifyHostKeyDialog
      name={values.name.trim() || hostKey.host}
      hostKey={hostKey}
      onClose={() => form.setFailure(null)}
      onTrusted={onRetry}
    />
  )
}
