// Renders a form row for each single-value setting in a section. List settings are not included.
// `getSettingRow` provides each setting's label, hint and input type.
import { NumberInput, Select, Switch, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { getPath, textOf } from '#shared/util/json.ts'
import {
  fieldsInSection,
  getSettingRow,
  type SettingSection,
  type SingleField,
} from '#shared/services/settings.ts'
import { FieldRow } from './FieldRow.tsx'
import type { SectionProps } from './formTypes.ts'
import classes from './ServiceForm.module.css'
import typography from '#ui/typography.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export interface SettingRowsProps extends SectionProps {
  readonly section: SettingSection
  /** Hints to show instead of the default hints, keyed by field. */
  readonly notes?: Partial<Record<SingleField, string | undefined>>
}

export function SettingRows({ form, section, notes = {} }: SettingRowsProps) {
  return fieldsInSection(section).map((field) => (
    <FieldRow
      key={field}
      label={getSettingRow(field).label}
      path={field}
      note={notes[field] ?? getSettingRow(field).note}
    >
      {(id) => <SettingInput form={form} field={field} id={id} />}
    </FieldRow>
  ))
}

interface InputProps extends SectionProps {
  readonly field: SingleField
  readonly id: string
}

function SettingInput({ form, field, id }: InputProps): ReactNode {
  const row = getSettingRow(field)
  const { placeholder, unit } = row
  const value = textOf(getPath(form.values, ...field.split('.')))
  const change = (input: string | number | boolean | null): void =>
    form.setFieldValue(field, String(input ?? ''))
  const props = { id, ...form.getInputProps(field), value }
  switch (row.kind) {
    case 'switch':
      return (
        <Switch
          id={id}
          checked={value === 'true'}
          onChange={(event) => change(event.currentTarget.checked)}
        />
      )
    case 'choice':
      return (
        <Select
          {...props}
          w={300}
          allowDeselect={false}
          data={Object.entries(row.choices).map(([choice, label]) => ({ value: choice, label }))}
          onChange={change}
        />
      )
    case 'count':
    case 'ratio':
      return (
        <NumberInput
          {...props}
          w={200}
          placeholder={placeholder}
          clampBehavior="none"
          suffix={unit}
          onChange={change}
        />
      )
    case 'words':
      return (
        <ValueInput
          {...props}
          onChange={(event) => change(event.currentTarget.value)}
          classNames={{ input: classes.mono ?? '' }}
          placeholder={placeholder}
          spellCheck={false}
        />
      )
    default:
      return (
        <TextInput
          {...props}
          w={200}
          placeholder={placeholder}
          spellCheck={false}
          {...(unit === undefined
            ? {}
            : { rightSection: <span className={typography.small}>{unit}</span>, rightSectionWidth: 48 })}
        />
      )
  }
}
