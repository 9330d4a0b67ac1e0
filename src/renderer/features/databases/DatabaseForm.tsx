// The form of a database's action: the preview follows what is typed, and what is refused stands at its field.
import { Select, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { passwordAs, type DatabaseRecord } from '../../../shared/databases/databaseRecord.ts'
import { plainText } from '../../ui/form/inputProps.ts'
import type { FieldErrors } from '../../ui/form/validation.ts'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import classes from './Databases.module.css'

/** True: marked only, since the notice beneath says why. */
type FieldMarks = Readonly<Record<string, string | true>>

interface DatabaseFormProps {
  readonly connectionId: string
  readonly wish: ActionInput
  readonly errors?: FieldErrors
  readonly confirm: string
  readonly control: DialogControl
  readonly children: (errors: FieldMarks) => ReactNode
}

export function DatabaseForm({ connectionId, wish, errors, confirm, control, children }: DatabaseFormProps) {
  const result = validateAction(wish, errors)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={result.data}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={confirm}
      provisional={confirm}
    >
      {({ refusal }) =>
        children(result.errors ?? (refusal?.field === undefined ? {} : { [refusal.field]: true }))
      }
    </DraftActionForm>
  )
}

export type Access = Pick<DatabaseRecord, 'prefix' | 'passwordAs'>

interface AccessFieldsProps {
  readonly value: Access
  readonly onChange: (part: Partial<Access>) => void
  readonly errors: FieldMarks
  readonly isFirst?: boolean
}

/** How the app is told of its database. */
export const AccessFields = ({ value, onChange, errors, isFirst = false }: AccessFieldsProps) => (
  <div className={classes.pair}>
    <TextInput
      label="Prefix of the variables"
      value={value.prefix}
      onChange={(event) => onChange({ prefix: event.currentTarget.value })}
      error={errors['prefix']}
      data-autofocus={isFirst || undefined}
      {...plainText}
    />
    <Select
      label="The app gets the password"
      data={[
        { value: 'variable', label: 'In its variables' },
        { value: 'file', label: 'As a file in /run/secrets' },
      ]}
      value={value.passwordAs}
      onChange={(chosen) => onChange({ passwordAs: passwordAs.parse(chosen) })}
    />
  </div>
)
