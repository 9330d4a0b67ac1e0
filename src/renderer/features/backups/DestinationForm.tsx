// A form for adding or editing a backup destination. The destination is tested before it is saved.
import { PasswordInput, TextInput } from '@mantine/core'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DialogFooter } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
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
  findTargetHost,
  isIncremental,
  isPassphraseUnverifiable,
  toFormValues,
  validateValues,
  type Draft,
} from './destinationValues.ts'
import { useHostName } from './useMachineNames.ts'
import classes from './Backups.module.css'

export interface DestinationFormProps {
  readonly connectionId: string
  /** Set if the destination is for a rule that will move to the always-on host. The move copies it there. */
  readonly forMove?: { readonly needsPassphrase: boolean }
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
  connectionId,
  forMove,
  destination,
  isForRestore = false,
  onSaved,
  onCancel,
}: DestinationFormProps) {
  const client = useClient()
  const secretStorageNote = useSecretStorageNote()
  const isNew = destination === null
  const isEncrypted = destination?.encrypted === true
  const isMissing = destination?.lacksPassphrase === true
  const clusterHost = useHostName(connectionId)
  const host = isNew ? (forMove ? undefined : clusterHost) : destination.host
  const form = useFormState({
    initial: {
      ...toFormValues(destination),
      encrypts: (isForRestore && !isEncrypted) || forMove?.needsPassphrase === true,
      ...(forMove && { kind: 's3' as const }),
      // A recovery must not depend on the host.
      ...(isForRestore && isNew && { side: 'local' as const }),
    },
    validate: (values) => validateValues(values, { destination, isForRestore }),
    ...destinationFormOptions,
  })
  const { kind, encrypts } = form.values
  const incremental = isIncremental(form.values)
  const targetHost = findTargetHost(form.values, host)
  const secretsLabel = kind === 'folder' ? 'Passphrase' : 'Credentials'
  const save = async (draft: Draft) => {
    const saved = await client.backups.saveDestination({
      ...draft,
      isNew,
      ...(isNew && targetHost !== undefined && { hostOf: connectionId }),
      ...(isForRestore && { requireBackups: true }),
    })
    onSaved(saved.name)
  }
  return (
    <form className={dialog.form} onSubmit={form.onSubmit(save)} noValidate>
      {isForRestore && <p className={classes.intro}>Enter the destination that holds the backups.</p>}
      {isNew && <KindField form={form} hasFolder={!forMove} />}
      {isNew && (
        <TextInput
          label="Name"
          placeholder={kind === 's3' ? 's3.prod.eu' : 'nas-1'}
          {...form.text('name')}
          autoComplete="off"
          autoFocus
        />
      )}
      <LocationFields connectionId={connectionId} host={host} form={form} isNew={isNew} />
      {!isForRestore && <IncrementalField form={form} incremental={incremental} />}
      {(isEncrypted || isForRestore) && !isPassphraseUnverifiable(destination) ? (
        <PasswordInput
          label="Passphrase"
          description={
            isMissing
              ? 'It is no longer saved. Enter the passphrase of the existing backups.'
              : isEncrypted && 'The passphrase cannot be changed, because existing backups need it.'
          }
          data-autofocus={isMissing || undefined}
          placeholder={isEncrypted && !isMissing ? 'Leave empty to keep the saved passphrase' : ''}
          {...form.text('passphrase')}
          autoComplete="new-password"
          visibilityToggleButtonProps={{ 'aria-label': 'Show the passphrase' }}
        />
      ) : (
        <NewPassphraseFields
          form={form}
          isRequired={isMissing || incremental || forMove?.needsPassphrase === true}
        />
      )}
      <DestinationFailure
        form={form}
        title="The destination was not saved."
        onRetry={() => form.submit(save)}
      />
      <DialogFooter
        onCancel={onCancel}
        submitLabel={
          isForRestore ? 'Find backups' : forMove ? 'Change destination' : isNew ? 'Add destination' : 'Save'
        }
        isPending={form.isPending}
        note={
          (kind !== 'folder' || encrypts) &&
          (targetHost === undefined
            ? secretStorageNote &&
              `${secretsLabel}: ${secretStorageNote.charAt(0).toLowerCase()}${secretStorageNote.slice(1)}`
            : `${secretsLabel}: stored on ${targetHost}${kind === 'folder' || destination?.isHostOnly ? '' : ' and this computer'}`)
        }
      />
    </form>
  )
}
