// Edits a new app's environment variables, each of which is either a plain value or a secret.
import { ActionIcon, Menu, Select, TextInput, UnstyledButton } from '@mantine/core'
import { IconChevronDown, IconTrash } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { AppPlan } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { objectNamesQuery } from '#api/queries.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { searchableSelectProps } from '../../../theme/searchableSelectProps.ts'
import { AddButton } from '#ui/AddButton.tsx'
import classes from './NewApp.module.css'
import { fileVariable, getVariables, type Edits, type Variable, type VariableKind } from './newAppForm.ts'

export interface VariablesEditorProps {
  readonly plan: Pick<AppPlan, 'variables'>
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly onChange: (changes: Partial<Edits>) => void
}

const kindLabels: Readonly<Record<VariableKind, string>> = {
  value: 'value',
  secret: 'secret',
  newSecret: 'new secret',
}

export function VariablesEditor({ plan, edits, errors, onChange }: VariablesEditorProps) {
  const { named = {}, added = [] } = edits
  const variables = getVariables(plan, edits)
  const isDetected = (index: number): boolean => index < variables.length - added.length
  const replace = (index: number, next: Variable | null) => {
    const old = variables[index]
    if (old === undefined) return
    if (isDetected(index)) return onChange({ named: { ...named, [old.name]: next } })
    const addedIndex = index - (variables.length - added.length)
    onChange({
      added: added.flatMap((each, position) =>
        position !== addedIndex ? [each] : next === null ? [] : [next],
      ),
    })
  }
  const omittedCount = Object.values(named).filter((each) => each === null).length
  return (
    <div className={classes.variables} role="group" aria-label="Environment">
      <h3>
        Environment{' '}
        {plan.variables.length > 0 && <span className={classes.faint}>detected in the repository</span>}
      </h3>
      {variables.map((variable, index) => (
        <div key={isDetected(index) ? variable.name : index} className={classes.variable}>
          {isDetected(index) ? (
            <code title={variable.name}>{variable.name}</code>
          ) : (
            <TextInput
              aria-label={`Name of variable ${index + 1}`}
              placeholder="DATABASE_URL"
              value={variable.name}
              onChange={(event) => replace(index, { ...variable, name: event.currentTarget.value })}
              classNames={{ input: classes.mono ?? '' }}
              autoComplete="off"
              spellCheck={false}
            />
          )}
          <VariableValue variable={variable} onChange={(next) => replace(index, next)} />
          <ActionIcon
            aria-label={`Leave out ${variable.name || `variable ${index + 1}`}`}
            onClick={() => replace(index, null)}
          >
            <IconTrash size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </div>
      ))}
      {errors['env'] !== undefined && <p className={classes.wrong}>{errors['env']}</p>}
      {variables.some(({ kind }) => kind !== 'value') && (
        <p className={classes.faint}>
          Secrets are mounted as files in /run/secrets. For example, instead of TOKEN, the app gets the file’s
          path in {fileVariable('TOKEN')}. If the app cannot read secrets from files, use a plain value.
          Anyone who can view the service can read plain values.
        </p>
      )}
      <div className={classes.row}>
        <AddButton
          size="xs"
          onAdd={() => onChange({ added: [...added, { name: '', kind: 'value', value: '' }] })}
        >
          Add variable
        </AddButton>
        {omittedCount > 0 && (
          <UnstyledButton className={classes.link} onClick={() => onChange({ named: restoreOmitted(named) })}>
            Show {omittedCount} omitted
          </UnstyledButton>
        )}
      </div>
    </div>
  )
}

const restoreOmitted = (named: Readonly<Record<string, Variable | null>>): Record<string, Variable> =>
  Object.fromEntries(Object.entries(named).flatMap(([name, each]) => (each === null ? [] : [[name, each]])))

interface VariableValueProps {
  readonly variable: Variable
  readonly onChange: (next: Variable) => void
}

function VariableValue({ variable, onChange }: VariableValueProps) {
  const { name, kind, value } = variable
  const secrets = useQuery(objectNamesQuery(useClient(), useConnectionId())).data?.secrets ?? []
  const commonProps = {
    'aria-label': `Value of ${name || 'the new variable'}`,
    classNames: { input: classes.mono ?? '' },
    rightSectionWidth: kindWidths[kind],
    rightSectionPointerEvents: 'all',
    rightSection: <KindMenu variable={variable} onChange={onChange} />,
  } as const
  if (kind === 'secret')
    return (
      <Select
        {...commonProps}
        data={[...secrets]}
        value={value === '' ? null : value}
        onChange={(next) => onChange({ ...variable, value: next ?? '' })}
        placeholder="choose"
        {...searchableSelectProps}
        nothingFoundMessage="No such secret"
      />
    )
  return (
    <TextInput
      {...commonProps}
      type={kind === 'newSecret' ? 'password' : 'text'}
      // The menu takes the place of a reveal button, so a plain value is shown while it has focus.
      data-secret={mayBeSecret(name, value) || undefined}
      placeholder={kind === 'newSecret' ? 'secret value' : ''}
      value={value}
      onChange={(event) => onChange({ ...variable, value: event.currentTarget.value })}
      autoComplete={kind === 'newSecret' ? 'new-password' : 'off'}
      spellCheck={false}
    />
  )
}

const kindWidths: Readonly<Record<VariableKind, number>> = { value: 26, secret: 62, newSecret: 88 }
const kinds = ['value', 'secret', 'newSecret'] as const

function KindMenu({ variable, onChange }: VariableValueProps) {
  const { name, kind } = variable
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <UnstyledButton
          className={classes.kind}
          aria-label={`${name || 'New variable'} is a ${kindLabels[kind]}`}
        >
          {kind !== 'value' && kindLabels[kind]}
          <IconChevronDown size={11} stroke={1.8} aria-hidden />
        </UnstyledButton>
      </Menu.Target>
      <Menu.Dropdown>
        {kinds.map((each) => (
          <Menu.Item
            key={each}
            // If the kind is `secret`, the field holds the name of an existing secret instead of a value. So
            // clear the field when the user switches to or from `secret`.
            onClick={() =>
              onChange({
                ...variable,
                kind: each,
                value: each === 'secret' || kind === 'secret' ? '' : variable.value,
              })
            }
          >
            {kindItems[each]}
          </Menu.Item>
        ))}
      </Menu.Dropdown>
    </Menu>
  )
}

const kindItems: Readonly<Record<VariableKind, string>> = {
  value: 'Plain value, visible in the service spec',
  secret: 'Existing secret',
  newSecret: 'New secret',
}
