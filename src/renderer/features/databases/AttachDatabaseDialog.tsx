// Attaches a database to an app, or changes the environment variables that the app uses to connect to it.
import type { AppDatabase } from '#shared/databases/databaseStateLabels.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { AccessFields, DatabaseActionForm, type Access } from './DatabaseActionForm.tsx'

export const openAttach = (connectionId: string, database: AppDatabase, app: string): void =>
  openDialog(
    `Attach ${database.service.name}`,
    (control) => <AttachDialog connectionId={connectionId} database={database} app={app} control={control} />,
    560,
  )

interface AttachDialogProps {
  readonly connectionId: string
  readonly database: AppDatabase
  readonly app: string
  readonly control: DialogControl
}

function AttachDialog({
  connectionId,
  database: { service, prefix, passwordAs },
  app,
  control,
}: AttachDialogProps) {
  const form = useFormState<Access>({ initial: { prefix, passwordAs } })
  return (
    <DatabaseActionForm
      connectionId={connectionId}
      action={{ kind: 'database.attach', service: service.name, app, ...form.values }}
      confirm={`Attach ${service.name}`}
      control={control}
    >
      {(errors) => <AccessFields value={form.values} onChange={form.set} errors={errors} hasInitialFocus />}
    </DatabaseActionForm>
  )
}
