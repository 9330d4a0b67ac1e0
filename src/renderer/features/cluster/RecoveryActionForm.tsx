// Confirms a recovery action with an optional advertise address and unlock key. The key is never cached.
import { PasswordInput, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import type { Operation } from '../../../shared/model/operation.ts'
import { monoText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'

export interface RecoveryActionFormProps {
  readonly connectionId: string
  /** The action's fields, excluding the unlock key and advertise address. */
  readonly base: Readonly<Record<string, string>>
  readonly control: DialogControl
  readonly confirm: string
  /** Shown as the placeholder. Empty if unknown. */
  readonly defaultAddress: string
  /** The description of the key field. Null hides the field. */
  readonly keyNote: string | null
  readonly onAccepted?: (operations: readonly Operation[]) => void
  readonly children?: ReactNode
}

export function RecoveryActionForm(props: RecoveryActionFormProps) {
  const { connectionId, base, control, confirm, defaultAddress, keyNote, onAccepted, children } = props
  const form = useFormState({
    initial: { advertiseAddr: '', key: '' },
    validate: ({ advertiseAddr, key }) =>
      validateAction(
        { ...base, ...(advertiseAddr.trim() !== '' && { advertiseAddr }), ...(key.trim() !== '' && { key }) },
        { key: key.includes('…') && 'This key is masked. Paste the full key.' },
      ),
  })
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data ?? validateAction(base).data}
      masked={form.values.key.trim() === '' ? {} : { key: 'SWMKEY-1-…' }}
      onTitle={control.setTitle}
      onClose={control.close}
      {...(onAccepted === undefined ? {} : { onAccepted })}
      confirm={confirm}
      isReady={form.isValid}
    >
      <TextInput
        label="Advertise address"
        description="Other nodes connect to this address. If empty, Swarmdeck uses the previous address, or the node's current address if that is unavailable."
        placeholder={defaultAddress}
        {...form.text('advertiseAddr')}
        {...monoText}
      />
      {keyNote !== null && (
        <PasswordInput
          label="Unlock key"
          description={keyNote}
          placeholder="SWMKEY-1-…"
          {...form.text('key')}
          autoComplete="off"
          visibilityToggleButtonProps={{ 'aria-label': 'Show the key' }}
        />
      )}
      {children}
    </DraftActionForm>
  )
}
