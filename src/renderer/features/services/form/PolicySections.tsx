// The restart, update, rollback and health check sections of the service form.
import { SegmentedControl, Switch } from '@mantine/core'
import { getSettingRow, type SingleField } from '#shared/services/settings.ts'
import { FieldRow } from './FieldRow.tsx'
import { useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { SettingRows } from './SettingRows.tsx'
import classes from './ServiceForm.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export function RestartSection({ form }: SectionProps) {
  const { isNew } = useFormPage()
  const { set, condition, delayNs } = form.values.restart
  const outcome = getChoiceLabel('restart.condition', condition)
  return (
    <FormSection
      title="Restart"
      fields={['restart']}
      summary={
        set ? `${outcome.toLowerCase()}${condition === 'none' ? '' : `, after ${delayNs}`}` : 'default'
      }
      action={
        isNew && (
          <Switch
            aria-label="Set the restart policy"
            label="Set"
            {...form.getInputProps('restart.set', { type: 'checkbox' })}
          />
        )
      }
    >
      {set ? (
        <SettingRows form={form} section="restart" />
      ) : (
        <p className={classes.description}>Default: a task that exits is always replaced after 5 s.</p>
      )}
    </FormSection>
  )
}

export function UpdateSection({ form }: SectionProps) {
  return (
    <PolicySection
      form={form}
      field="update"
      title="Updates"
      defaultText="Default: one task at a time, old tasks stop first, and a failure pauses the update."
    />
  )
}

export function RollbackSection({ form }: SectionProps) {
  return (
    <PolicySection
      form={form}
      field="rollback"
      title="Rollbacks"
      defaultText="Default: one task at a time, and a failure pauses the rollback."
    />
  )
}

interface PolicyProps extends SectionProps {
  readonly field: 'update' | 'rollback'
  readonly title: string
  readonly defaultText: string
}

function getChoiceLabel(field: SingleField, value: string): string {
  const row = getSettingRow(field)
  return row.kind === 'choice' ? (row.choices[value] ?? value) : value
}

function PolicySection({ form, field, title, defaultText }: PolicyProps) {
  const { isNew } = useFormPage()
  const { set, parallelism, delayNs, order, onFailure } = form.values[field]
  const pace =
    Number(parallelism) === 0 ? 'all at once' : `${Number(parallelism) === 1 ? 'one' : parallelism} at a time`
  return (
    <FormSection
      title={title}
      fields={[field]}
      summary={
        set
          ? `${pace}${/^0s?$/.test(delayNs) ? '' : `, ${delayNs} apart`}, ${order === 'start-first' ? 'start first' : 'stop first'}; on failure: ${getChoiceLabel(`${field}.onFailure`, onFailure).toLowerCase()}`
          : 'default'
      }
      action={
        isNew && (
          <Switch
            aria-label={`Set the ${field} policy`}
            label="Set"
            {...form.getInputProps(`${field}.set`, { type: 'checkbox' })}
          />
        )
      }
    >
      {set ? (
        <SettingRows form={form} section={field} />
      ) : (
        <p className={classes.description}>{defaultText}</p>
      )}
    </FormSection>
  )
}

export function HealthSection({ form }: SectionProps) {
  const { isNew } = useFormPage()
  const { kind, command, intervalNs } = form.values.healthcheck
  const hasCommand = kind === 'command' || kind === 'program'
  return (
    <FormSection
      title="Health check"
      fields={['healthcheck']}
      summary={
        kind === 'image' ? (
          'image default'
        ) : kind === 'none' ? (
          'none'
        ) : (
          <>
            <code>{command}</code>
            {intervalNs === '' ? '' : ` every ${intervalNs}`}
          </>
        )
      }
    >
      <FieldRow label="Check" path="healthcheck.kind">
        {() => (
          <SegmentedControl
            aria-label="Health check"
            data={[
              { value: 'image', label: 'Image default' },
              { value: 'command', label: 'Shell command' },
              ...(kind === 'program' ? [{ value: 'program', label: 'Executable' }] : []),
              { value: 'none', label: 'None' },
            ]}
            {...form.getInputProps('healthcheck.kind')}
          />
        )}
      </FieldRow>
      {hasCommand && (
        <FieldRow
          label="Command"
          path="healthcheck.command"
          note={kind === 'command' ? 'runs in a shell; exit code 0 means healthy' : 'runs without a shell'}
        >
          {(id) => (
            <ValueInput
              id={id}
              placeholder="wget -q -O /dev/null http://localhost/"
              spellCheck={false}
              classNames={{ input: classes.mono ?? '' }}
              {...form.getInputProps('healthcheck.command')}
              onChange={(event) => form.setFieldValue('healthcheck.command', event.currentTarget.value)}
            />
          )}
        </FieldRow>
      )}
      {(hasCommand || (!isNew && kind === 'image')) && <SettingRows form={form} section="healthcheck" />}
    </FormSection>
  )
}
