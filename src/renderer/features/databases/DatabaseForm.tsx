// The form of a database's action: the preview follows what is typed, and what is refused stands at its field.
import { Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo, type ReactNode } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { passwordAs, type DatabaseRecord } from '../../../shared/databases/databaseRecord.ts'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { readAction } from '../actions/readAction.ts'
import { unasked } from '../actions/unasked.ts'
import classes from './Databases.module.css'

/** True: marked only, since the notice beneath says why. */
type FieldErrors = Readonly<Record<string, string | true>>

interface DatabaseFormProps {
  readonly connectionId: string
  readonly wish: ActionInput
  /** What the form itself finds wrong. */
  readonly errors?: FieldErrors
  readonly confirm: string
  readonly control: DialogControl
  readonly children: (errors: FieldErrors) => ReactNode
}

export function DatabaseForm({ connectionId, wish, errors, confirm, control, children }: DatabaseFormProps) {
  const typed = JSON.stringify(wish)
  const [settled] = useDebouncedValue(typed, 300)
  const read = errors === undefined ? readAction(wish) : { errors }
  const actions = useMemo<readonly [ActionInput]>(() => {
    const asked = readAction(JSON.parse(settled))
    return ['action' in asked ? asked.action : unasked]
  }, [settled])
  const isWhole = 'action' in read
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={confirm}
      provisional={confirm}
      asked={isWhole}
      settling={isWhole && settled !== typed}
    >
      {({ refusal }) =>
        children(
          'errors' in read ? read.errors : refusal?.field === undefined ? {} : { [refusal.field]: true },
        )
      }
    </ActionForm>
  )
}

export const plainText = { autoComplete: 'off', spellCheck: false } as const

export type Access = Pick<DatabaseRecord, 'prefix' | 'passwordAs'>

interface AccessFieldsProps {
  readonly value: Access
  readonly onChange: (part: Partial<Access>) => void
  readonly errors: FieldErrors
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
      allowDeselect={false}
    />
  </div>
)
