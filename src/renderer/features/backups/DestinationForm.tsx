// A form for adding or editing a backup destination, which is a folder, an SSH host or S3 storage. The
// destination is tested before it is saved.
import { PasswordInput, SegmentedControl, Switch, TextInput } from '@mantine/core'
import { destinationDraft } from '../../../shared/model/backupDestination.ts'
import type { DestinationState } from '../../../shared/storage/backupOverview.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { DialogFooter } from '../../ui/form/DialogForm.tsx'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import type { Validated } from '../../ui/form/validation.ts'
import { PathInput } from '../../ui/PathInput.tsx'
import {
  emptyForm,
  fieldOf,
  toConnectionForm,
  validateConnectionForm,
  expandForm,
  type ConnectionForm,
} from '../connections/connectionForm.ts'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import { SshHostFields } from '../connections/SshHostFields.tsx'
import { hostKeyOf } from '../connections/sshErrorDetails.ts'
import { JumpHostFields } from '../connections/JumpHostFields.tsx'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import dialog from '../connections/Dialog.module.css'
import classes from './Backups.module.css'

export interface DestinationFormProps {
  /** Null when adding a destination. */
  readonly destination: DestinationState | null
  /**
   * True if the user is adding the destination in order to restore from it. The form then has no "repeat
   * passphrase" field, because the passphrase can be checked against the destination's encrypted backups.
   */
  readonly isForRestore?: boolean
  readonly onSaved: (name: string) => void
  readonly onCancel: () => void
}

const kinds = [
  { value: 'folder', label: 'Folder' },
  { value: 'ssh', label: 'SSH host' },
  { value: 's3', label: 'S3 storage' },
] as const
type Kind = (typeof kinds)[number]['value']

type Draft = ReturnType<typeof destinationDraft.parse>

interface DestinationValues {
  readonly kind: Kind
  readonly name: string
  readonly path: string
  readonly ssh: ConnectionForm
  readonly url: string
  readonly region: string
  readonly bucket: string
  readonly folder: string
  readonly accessKey: string
  readonly secretKey: string
  readonly encrypts: boolean
  readonly passphrase: string
  readonly repeatedPassphrase: string
}

type TextField = 'path' | 'url' | 'region' | 'bucket' | 'folder' | 'accessKey'

export function DestinationForm({
  destination,
  isForRestore = false,
  onSaved,
  onCancel,
}: DestinationFormProps) {
  const client = useClient()
  const secretStorageNote = useSecretStorageNote()
  const isNew = destination === null
  const isEncrypted = destination?.encrypted === true
  const form = useFormState({
    initial: { ...toFormValues(destination), encrypts: isForRestore && !isEncrypted },
    validate: (values) => validateValues(values, destination, isForRestore),
    showErrors: 'onSubmit',
    normalize: (values) => ({ ...values, ssh: expandForm(values.ssh) }),
    toFieldErrors: ({ code, field, message, hint }) =>
      field === undefined
        ? null
        : { [toFormField(field)]: code === 'input.invalid' ? `${message} ${hint}` : message },
  })
  const { values: formValues, errors, failure, set } = form
  const { kind } = formValues
  const save = async (draft: Draft) => {
    const saved = await client.backups.saveDestination({
      ...draft,
      isNew,
      ...(isForRestore && { requireBackups: true }),
    })
    onSaved(saved.name)
  }
  const renderTextField = (field: TextField, label: string, placeholder: string) => (
    <TextInput label={label} placeholder={placeholder} {...form.text(field)} {...plainText} />
  )
  const hostKey = failure?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(failure) : null
  return (
    <form className={dialog.form} onSubmit={form.onSubmit(save)} noValidate>
      {isForRestore && (
        <p className={classes.intro}>
          Enter the destination that holds the backups. You can review the plan before the cluster is changed.
        </p>
      )}
      {isNew && (
        <SegmentedControl
          aria-label="Destination type"
          {...form.field('kind')}
          data={kinds.map((each) => ({ ...each }))}
        />
      )}
      {isNew && (
        <TextInput
          label="Name"
          placeholder={kind === 's3' ? 's3.prod.eu' : 'nas-1'}
          {...form.text('name')}
          autoComplete="off"
          autoFocus
        />
      )}
      {kind === 'folder' && (
        <PathInput
          kind="folder"
          label="Folder"
          placeholder="/mnt/backups"
          description="A folder on the computer that runs Swarmdeck, such as a mounted disk or share."
          {...form.field('path')}
        />
      )}
      {kind === 'ssh' && (
        <>
          <fieldset className={dialog.group}>
            <SshHostFields
              hop={formValues.ssh.target}
              onChange={(target) => set({ ssh: { ...formValues.ssh, target } })}
              onJump={(jump, target) =>
                set({ ssh: { ...formValues.ssh, target, jump: [...formValues.ssh.jump, ...jump] } })
              }
              errors={errors}
              path="target"
              secretKnown={!isNew}
            />
          </fieldset>
          {renderTextField('path', 'Remote folder', '/srv/backups')}
          <JumpHostFields
            jump={formValues.ssh.jump}
            onChange={(jump) => set({ ssh: { ...formValues.ssh, jump } })}
            errors={errors}
            secretKnown={!isNew}
          />
        </>
      )}
      {kind === 's3' && (
        <>
          {renderTextField('url', 'Address', 'https://s3.eu-central-1.amazonaws.com')}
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
          {renderTextField('region', 'Region', 'us-east-1')}
        </>
      )}
      {!isEncrypted && !isForRestore && (
        <Switch label="Encrypt backups with a passphrase" {...form.checkbox('encrypts')} />
      )}
      {(formValues.encrypts || isEncrypted) && (
        <PasswordInput
          label="Passphrase"
          description={
            isEncrypted
              ? 'The passphrase cannot be changed, because existing backups need it. Re-enter the passphrase if it is no longer saved in Swarmdeck.'
              : isForRestore
                ? 'The passphrase that the backups were encrypted with.'
                : 'Store the passphrase in a safe place. Without it, these backups cannot be restored.'
          }
          placeholder={isEncrypted ? 'Leave empty to keep the saved passphrase' : ''}
          {...form.text('passphrase')}
          autoComplete="new-password"
          visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase' }}
        />
      )}
      {formValues.encrypts && !isForRestore && (
        <PasswordInput
          label="Repeat the passphrase"
          {...form.text('repeatedPassphrase')}
          autoComplete="new-password"
          visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase confirmation' }}
        />
      )}
      {failure !== null && hostKey === null && (
        <ErrorNotice error={failure} title="The destination was not saved." />
      )}
      {hostKey !== null && (
        <VerifyHostKeyDialog
          name={formValues.name.trim() || hostKey.host}
          hostKey={hostKey}
          onClose={() => form.setFailure(null)}
          onTrusted={() => form.submit(save)}
        />
      )}
      <DialogFooter
        onCancel={onCancel}
        submitLabel={isForRestore ? 'Find backups' : isNew ? 'Add destination' : 'Save'}
        isPending={form.isPending}
        note={
          kind === 'folder' && !formValues.encrypts
            ? 'Swarmdeck tests the folder by writing, reading and removing a small file.'
            : secretStorageNote &&
              `${kind === 'folder' ? 'Passphrase' : 'Credentials'}: ${secretStorageNote.charAt(0).toLowerCase()}${secretStorageNote.slice(1)}`
        }
      />
    </form>
  )
}

function toFormValues(destination: DestinationState | null): DestinationValues {
  const location = destination?.place
  const s3 = location?.kind === 's3' ? location : null
  return {
    kind: location?.kind ?? 'folder',
    name: destination?.name ?? '',
    path: location === undefined || location.kind === 's3' ? '' : location.path,
    ssh:
      location?.kind === 'ssh'
        ? toConnectionForm({ name: 'destination', readOnly: false, endpoint: location.endpoint })
        : emptyForm(),
    url: s3?.url ?? '',
    region: s3?.region ?? 'us-east-1',
    bucket: s3?.bucket ?? '',
    folder: s3?.folder ?? '',
    accessKey: s3?.accessKey ?? '',
    secretKey: '',
    encrypts: false,
    passphrase: '',
    repeatedPassphrase: '',
  }
}

function validateValues(
  formValues: DestinationValues,
  destination: DestinationState | null,
  isForRestore: boolean,
): Validated<Draft> {
  const { kind, name, path, url, region, bucket, folder, accessKey, secretKey, passphrase } = formValues
  const previousEndpoint = destination?.place.kind === 'ssh' ? destination.place.endpoint : undefined
  const ssh =
    kind === 'ssh'
      ? validateConnectionForm({ ...formValues.ssh, name: 'destination' }, previousEndpoint)
      : null
  const location =
    kind === 'folder'
      ? { kind, path }
      : kind === 's3'
        ? { kind, url, region, bucket, folder, accessKey }
        : { kind, path, endpoint: ssh !== null && 'draft' in ssh ? ssh.draft.endpoint : null }
  const parsed = destinationDraft.safeParse({
    name,
    place: location,
    ...(kind === 's3' && secretKey !== '' ? { secretKey } : {}),
    ...(formValues.encrypts || (destination?.encrypted === true && passphrase !== '') ? { passphrase } : {}),
  })
  const errors: Record<string, string> = ssh !== null && 'errors' in ssh ? { ...ssh.errors } : {}
  for (const { path: issuePath, message } of parsed.error?.issues ?? []) {
    const field = toFormField(issuePath.join('.'))
    if (field !== 'ssh') errors[field] ??= message
  }
  if (formValues.encrypts && !isForRestore && formValues.repeatedPassphrase !== passphrase)
    errors['repeatedPassphrase'] = 'The passphrases do not match.'
  return parsed.success && Object.keys(errors).length === 0 ? { data: parsed.data } : { errors }
}

/** Maps a field path from the main process, such as `place.bucket`, to the form's field name. */
function toFormField(field: string): string {
  const path = field.replace(/^place\./, '').split('.')
  if (path[0] !== 'endpoint') return path[0] ?? 'name'
  return path.length === 1 ? 'ssh' : fieldOf('ssh', path)
}
