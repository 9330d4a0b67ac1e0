// Lists the `${VARIABLE}` references in a stack's files and the source of each value. The user can override
// any value.
import { ActionIcon, Box, Checkbox } from '@mantine/core'
import { IconX } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { KEEP_ENV_CHOICE } from '#shared/compose/projectRecord.ts'
import type { StackDraft } from '../../stackDrafts/stackDraft.ts'
import type { StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { withoutVariable, withProfile, withVariable } from '../../codeEditor/sourceEdits.ts'
import classes from './Editor.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export interface VariablesPanelProps {
  readonly source: StackSource
  readonly variables: StackCheck['variables']
  /** Variables that need a field, although the stack file may not refer to them. */
  readonly missing?: readonly string[] | undefined
  readonly children?: ReactNode
  readonly onChange: (source: StackSource) => void
}

type Variable = StackCheck['variables'][number]

const sourceLabels: Readonly<Record<Variable['from'], string>> = {
  given: 'entered here',
  revision: 'from the last deploy',
  envFile: 'from .env',
  default: 'default in the file',
  missing: 'not set',
}

export function VariablesPanel({ source, missing, onChange, children, ...props }: VariablesPanelProps) {
  const others = [...new Set([...(missing ?? []), ...Object.keys(missing ? source.env : {})])]
    .filter((name) => !props.variables.some((each) => each.name === name))
    .toSorted()
    .map((name): Variable => ({
      name,
      value: null,
      from: name in source.env ? 'given' : 'missing',
      places: [],
    }))
  const variables = [...props.variables, ...others]
  if (variables.length === 0 && missing === undefined) return null
  return (
    <section aria-label="Variables" className={classes.side}>
      <header>
        <h2>Variables</h2>
        <span>{variables.length}</span>
      </header>
      {missing && (
        <Box className={classes.profiles} mb="xs">
          {children}
        </Box>
      )}
      <ul className={classes.variables}>
        {variables.map((variable) => {
          const override = source.env[variable.name]
          return (
            <li key={variable.name} data-from={variable.from}>
              <ValueInput
                label={<code>{variable.name}</code>}
                variable={variable.name}
                placeholder={variable.value ?? (variable.from === 'missing' ? '' : '••••••')}
                value={override ?? ''}
                onChange={(event) => onChange(withVariable(source, variable.name, event.currentTarget.value))}
                autoComplete="off"
                spellCheck={false}
                rightSection={
                  (override !== undefined || variable.from === 'revision') && (
                    <ActionIcon
                      size="xs"
                      aria-label={`Clear the value of ${variable.name}`}
                      onClick={() =>
                        onChange(
                          override === undefined
                            ? withoutVariable(source, variable.name)
                            : withVariable(source, variable.name, null),
                        )
                      }
                    >
                      <IconX size={12} stroke={1.8} aria-hidden />
                    </ActionIcon>
                  )
                }
              />
              <small>{sourceLabels[variable.from]}</small>
            </li>
          )
        })}
      </ul>
    </section>
  )
}

interface KeepEnvCheckboxProps {
  readonly draft: StackDraft
  readonly onDraft: (draft: StackDraft) => void
}

export function KeepEnvCheckbox({ draft, onDraft }: KeepEnvCheckboxProps) {
  const { translation } = draft
  if (translation?.keptEnv === undefined) return null
  return (
    <Checkbox
      label="Keep the deployed variables"
      description="Uses the live revision’s values instead of the project’s env files."
      checked={translation.choices[KEEP_ENV_CHOICE]?.on ?? translation.keptEnv.isOn}
      onChange={({ currentTarget: { checked: on } }) => {
        const choices = { ...translation.choices, [KEEP_ENV_CHOICE]: { on } }
        onDraft({ ...draft, translation: { ...translation, choices } })
      }}
    />
  )
}

export interface ProfilesPanelProps {
  readonly source: StackSource
  readonly profiles: readonly string[]
  readonly onChange: (source: StackSource) => void
}

export function ProfilesPanel({ source, profiles, onChange }: ProfilesPanelProps) {
  if (profiles.length === 0) return null
  return (
    <section aria-label="Profiles" className={classes.side}>
      <header>
        <h2>Profiles</h2>
      </header>
      <div className={classes.profiles}>
        {profiles.map((profile) => (
          <Checkbox
            key={profile}
            label={profile}
            checked={source.profiles.includes(profile)}
            onChange={(event) => onChange(withProfile(source, profile, event.currentTarget.checked))}
          />
        ))}
        <small>Services in unselected profiles will not be deployed.</small>
      </div>
    </section>
  )
}
