// Attaches a database to an app, or changes the variables by which it is attached.
import { useState } from 'react'
import type { AppDatabase } from '../../../shared/databases/databaseRecord.ts'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { AccessFields, DatabaseForm, type Access } from './DatabaseForm.tsx'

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
  const [access, setAccess] = useState<Access>({ prefix, passwordAs })
  return (
    <DatabaseForm
      connectionId={connectionId}
      wish={{ kind: 'database.attach', service: service.name, app, ...access }}
      confirm={`Attach ${service.name}`}
      control={control}
    >
      {(errors) => (
        <AccessFields
          value={access}
          onChange={(part) => setAccess({ ...access, ...part })}
          errors={errors}
          isFirst
        />
      )}
    </DatabaseForm>
  )
}
