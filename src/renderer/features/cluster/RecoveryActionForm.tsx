// The confirmation form for a swarm recovery action. The user can enter an advertise address and an unlock
// key. The unlock key is never stored in the query cache.
import { PasswordInput, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import type { Operation } from '#shared/state/operation.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'

export interface RecoveryActionFormProps {
  readonly connectionId: string
  /** The action's fields, excluding the unlock key and advertise address. */
  readonly base: Readonly<Record<string, string>>
  readonly control: DialogControl
  readonly confirm: string
  /** The placeholder for the advertise address field. Empty if the node's address is unknown. */
  readonly defaultAddress: string
  /** Help text for the unlock key field. If null, the field is hidden. */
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
        description="Other nodes connect to this address. Leave empty to use the node's previous address if it is still available, or its current address if not."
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
