// A dialog that removes a database and, optionally, its data.
import { Checkbox } from '@mantine/core'
import { useMemo } from 'react'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'

export const openRemoveDatabase = (connectionId: string, service: string): void =>
  openDialog(`Remove ${service}`, (control) => (
    <RemoveDatabaseDialog connectionId={connectionId} service={service} control={control} />
  ))

interface RemoveDatabaseDialogProps {
  readonly connectionId: string
  readonly service: string
  readonly control: DialogControl
}

function RemoveDatabaseDialog({ connectionId, service, control }: RemoveDatabaseDialogProps) {
  const form = useFormState({ initial: { withData: false } })
  const { withData } = form.values
  const actions = useMemo(
    () => [{ kind: 'database.remove', service, withData }] as const,
    [service, withData],
  )
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Remove ${service}`}
      hasField={false}
    >
      <Checkbox label="Also delete its volumes and password" {...form.checkbox('withData')} />
    </ActionForm>
  )
}
