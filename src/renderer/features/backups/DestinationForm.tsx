// A form for adding or editing a backup destination. The destination is tested before it is saved.
import { PasswordInput, TextInput } from '@mantine/core'
import type { DestinationState } from '../../../shared/storage/backupOverview.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { DialogFooter } from '../../ui/form/DialogForm.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import dialog from '../connections/Dialog.module.css'
import {
  DestinationFailure,
  IncrementalField,
  KindField,
  LocationFields,
  NewPassphraseFields,
} from './DestinationFields.tsx'
import {
  destinationFormOptions,
  isIncremental,
  toFormValues,
  validateValues,
  type Draft,
} from './destinationValues.ts'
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
    validate: (values) => validateValues(values, { destination, isForRestore }),
    ...destinationFormOptions,
  })
  const { kind, encrypts } = form.values
  const incremental = isIncremental(form.values)
  const save = async (draft: Draft) => {
    const saved = await client.backups.saveDestination({
      ...draft,
      isNew,
      ...(isForRestore && { requireBackups: true }),
    })
    onSaved(saved.name)
  }
  return (
    <form className={dialog.form} onSubmit={form.onSubmit(save)} noValidate>
      {isForRestore && <p className={classes.intro}>Enter the destination that holds the backups.</p>}
      {isNew && <KindField form={form} />}
      {isNew && (
        <TextInput
          label="Name"
          placeholder={kind === 's3' ? 's3.prod.eu' : 'nas-1'}
          {...form.text('name')}
          autoComplete="off"
          autoFocus
        />
      )}
      <LocationFields form={form} isNew={isNew} />
      {!isForRestore && <IncrementalField form={form} incremental={incremental} />}
      {isEncrypted || isForRestore ? (
        <PasswordInput
          label="Passphrase"
          description={isEncrypted && 'The passphrase cannot be changed, because existing backups need it.'}
          placeholder={isEncrypted ? 'Leave empty to keep the saved passphrase' : ''}
          {...form.text('passphrase')}
          autoComplete="new-password"
          visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase' }}
        />
      ) : (
        <NewPassphraseFields form={form} incremental={incremental} />
      )}
      <DestinationFailure
        form={form}
        title="The destination was not saved."
        onRetry={() => form.submit(save)}
      />
      <DialogFooter
        onCancel={onCancel}
        submitLabel={isForRestore ? 'Find backups' : isNew ? 'Add destination' : 'Save'}
        isPending={form.isPending}
        note={
          (kind !== 'folder' || encrypts) &&
          secretStorageNote &&
          `${kind === 'folder' ? 'Passphrase' : 'Credentials'}: ${secretStorageNote.charAt(0).toLowerCase()}${secretStorageNote.slice(1)}`
        }
      />
    </form>
  )
}
