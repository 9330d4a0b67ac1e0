// Form for a database action, with a live preview and field errors.
import { Select, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { passwordAs, type DatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { plainText } from '#ui/form/inputProps.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import classes from './Databases.module.css'

/**
 * Error messages by field. A value of `true` highlights the field without a message. This is used if the
 * notice below the form already explains the error.
 */
type FieldErrorStates = Readonly<Record<string, string | true>>

interface DatabaseFormProps {
  readonly connectionId: string
  readonly action: ActionInput
  readonly errors?: FieldErrors
  readonly confirm: string
  readonly control: DialogControl
  readonly children: (errors: FieldErrorStates) => ReactNode
  /** Rare fields. Details opens if any of the named fields is invalid. */
  readonly details?: {
    readonly fields: readonly string[]
    readonly render: (errors: FieldErrorStates) => ReactNode
  }
}

export function DatabaseActionForm({
  connectionId,
  action,
  errors,
  confirm,
  control,
  children,
  details,
}: DatabaseFormProps) {
  const result = validateAction(action, errors)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={result.data}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={confirm}
      provisional={confirm}
      details={details?.render(result.errors ?? {})}
      showDetails={details?.fields.some((field) => result.errors?.[field] !== undefined) === true}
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
  readonly onChange: (changes: Partial<Access>) => void
  readonly errors: FieldErrorStates
  readonly hasInitialFocus?: boolean
}

export const AccessFields = ({ value, onChange, errors, hasInitialFocus = false }: AccessFieldsProps) => (
  <div className={classes.pair}>
    <TextInput
      label="Variable prefix"
      value={value.prefix}
      onChange={(event) => onChange({ prefix: event.currentTarget.value })}
      error={errors['prefix']}
      data-autofocus={hasInitialFocus || undefined}
      {...plainText}
    />
    <Select
      label="Pass the password to the app"
      data={[
        { value: 'variable', label: 'As an environment variable' },
        { value: 'file', label: 'As a file in /run/secrets' },
      ]}
      value={value.passwordAs}
      onChange={(chosen) => onChange({ passwordAs: passwordAs.parse(chosen) })}
    />
  </div>
)
