// Form sections that edit key-value pairs: environment variables, labels and log driver options.
import { ActionIcon, Button, Popover, Textarea, TextInput } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import { Fragment, useState } from 'react'
import { parseEnvStatement } from '#shared/compose/parseEnvStatement.ts'
import { AddButton } from '#ui/AddButton.tsx'
import { formatPlural } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { PreviousValue } from './FieldRow.tsx'
import { matchesQuery, getFieldChanges, useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import type { PairValues } from './formValues.ts'
import classes from './ServiceForm.module.css'
import { ValueInput } from '#ui/form/ValueInput.tsx'

export function EnvironmentSection({ form }: SectionProps) {
  const pairs = form.values.env.map(({ name, ...rest }) => ({ key: name, ...rest }))
  const change = (next: readonly PairValues[]): void =>
    form.setFieldValue(
      'env',
      next.map(({ key, ...rest }) => ({ name: key, ...rest })),
    )
  return (
    <FormSection
      title="Environment"
      fields={['env']}
      summary={pairs.length === 0 ? 'none' : formatPlural(pairs.length, 'variable')}
      isOpen
    >
      <PairRows form={form} field="env" noun="variable" placeholder="NAME" pairs={pairs} onChange={change}>
        <PasteVariables
          onPaste={(variables) => {
            const pasted = new Map(variables)
            const updated = pairs.map((pair) => ({ ...pair, value: pasted.get(pair.key) ?? pair.value }))
            const newVariables = [...pasted].filter(([name]) => !pairs.some(({ key }) => key === name))
            change([...updated, ...newVariables.map(([key, value]) => ({ key, value }))])
          }}
        />
      </PairRows>
    </FormSection>
  )
}

function PasteVariables({
  onPaste,
}: {
  readonly onPaste: (variables: ReadonlyArray<readonly [string, string]>) => void
}) {
  const [opened, setOpened] = useState(false)
  const [text, setText] = useState('')
  const { variables, error } = parseEnvFile(text)
  return (
    <Popover opened={opened} onChange={setOpened} position="bottom-start" width={420} trapFocus>
      <Popover.Target>
        <Button variant="subtle" size="sm" onClick={() => setOpened(!opened)}>
          Paste .env
        </Button>
      </Popover.Target>
      <Popover.Dropdown>
        <Textarea
          label="Variables, one per line"
          placeholder={'LOG_LEVEL=info\nPORT=8080'}
          autosize
          minRows={5}
          maxRows={14}
          classNames={{ input: classes.mono ?? '' }}
          value={text}
          error={error}
          data-autofocus
          onChange={(event) => setText(event.currentTarget.value)}
        />
        <Button
          variant="default"
          mt={8}
          disabled={variables.length === 0}
          onClick={() => {
            onPaste(variables)
            setText('')
            setOpened(false)
          }}
        >
          {variables.length === 0 ? 'Set variables' : `Set ${formatPlural(variables.length, 'variable')}`}
        </Button>
      </Popover.Dropdown>
    </Popover>
  )
}

export function LabelsSection({ form }: SectionProps) {
  const { labels, containerLabels } = form.values
  const labelCount = labels.length + containerLabels.length
  return (
    <FormSection
      title="Labels"
      fields={['labels', 'containerLabels']}
      summary={labelCount === 0 ? 'none' : formatPlural(labelCount, 'label')}
    >
      <h3 className={classes.sub}>Service labels</h3>
      <PairRows
        form={form}
        field="labels"
        noun="label"
        pairs={labels}
        onChange={(pairs) => form.setFieldValue('labels', pairs)}
      />
      <h3 className={classes.sub}>Container labels</h3>
      <PairRows
        form={form}
        field="containerLabels"
        noun="container label"
        pairs={containerLabels}
        onChange={(pairs) => form.setFieldValue('containerLabels', pairs)}
      />
    </FormSection>
  )
}

export interface PairRowsProps extends SectionProps {
  readonly field: 'env' | 'labels' | 'containerLabels' | 'logOptions'
  /** The singular noun used in button text. For example, `label` produces "Add label". */
  readonly noun: string
  readonly placeholder?: string
  readonly pairs: readonly PairValues[]
  readonly onChange: (pairs: readonly PairValues[]) => void
  /** Shown next to the Add button. */
  readonly children?: React.ReactNode
}

/**
 * Returns a note such as "set by its stack" if a stack or Swarmdeck manages the label. The form shows such
 * labels as read-only. Returns null for any other label.
 */
const getOwnerNote = (label: string): string | null => {
  if (label.startsWith('com.docker.stack.')) return 'set by its stack'
  return label.startsWith('swarmdeck.') ? 'set by Swarmdeck' : null
}

/** Lets long names wrap after dots and underscores. */
const withWordBreaks = (name: string) =>
  name.split(/(?<=[._])/).map((part, index) => (
    <Fragment key={index}>
      {index > 0 && <wbr />}
      {part}
    </Fragment>
  ))

/** A long list shows this many rows and hides the rest behind a button. New and edited rows stay visible. */
const MAX_VISIBLE_PAIRS = 8

/** Edits key-value pairs. Existing keys cannot be renamed, and removed pairs stay visible with an undo button. */
export function PairRows({
  form,
  field,
  noun,
  placeholder = 'key',
  pairs,
  onChange,
  children,
}: PairRowsProps) {
  const pageState = useFormPage()
  const { query, marks } = pageState
  const [showAll, setShowAll] = useState(false)
  const replace = (index: number, change: Partial<PairValues>): void =>
    onChange(pairs.map((pair, position) => (position === index ? { ...pair, ...change } : pair)))
  const isCollapsed = (pair: PairValues, index: number): boolean =>
    !showAll &&
    query === '' &&
    pair.known === true &&
    pairs.length > MAX_VISIBLE_PAIRS + 2 &&
    index >= MAX_VISIBLE_PAIRS &&
    !marks.has(`${field}.${pair.key}`)
  const collapsedCount = pairs.filter(isCollapsed).length
  const removed = getFieldChanges(pageState, field)
    .map(([path, fieldChange]) => ({ key: path.slice(field.length + 1), mark: fieldChange }))
    .filter(({ key }) => key !== '' && !pairs.some((pair) => pair.key === key))
  return (
    <div role="group" aria-label={`${noun}s`}>
      {pairs.map((pair, index) => {
        const { key, value, known = false } = pair
        if (isCollapsed(pair, index)) return null
        const fieldChange = marks.get(`${field}.${key}`)
        const keyPath = `${field}.${index}.${field === 'env' ? 'name' : 'key'}`
        const ownerNote = known && field !== 'env' ? getOwnerNote(key) : null
        const valueProps = {
          'data-path': `${field}.${index}.value`,
          value,
          readOnly: ownerNote !== null,
          error: form.errors[`${field}.${index}.value`],
          classNames: { input: classes.mono ?? '' },
          autoComplete: 'off',
          onChange: (event: { readonly currentTarget: { readonly value: string } }) =>
            replace(index, { value: event.currentTarget.value }),
        }
        return (
          <div
            key={index}
            className={classes.row}
            data-setting
            data-changed={fieldChange !== undefined || undefined}
            hidden={!matchesQuery(query, key, noun)}
          >
            {known ? (
              <span className={classes.label} data-mono title={key}>
                {withWordBreaks(key)}
              </span>
            ) : (
              <TextInput
                className={classes.key}
                aria-label={`Key of ${noun} ${index + 1}`}
                placeholder={placeholder}
                value={key}
                data-path={keyPath}
                error={form.errors[keyPath]}
                classNames={{ input: classes.mono ?? '' }}
                autoComplete="off"
                spellCheck={false}
                onChange={(event) => replace(index, { key: event.currentTarget.value })}
              />
            )}
            <div className={classes.control}>
              <ValueInput
                key={key}
                variable={key}
                className={classes.wide}
                aria-label={known ? key : `Value of ${noun} ${index + 1}`}
                placeholder="value"
                spellCheck={false}
                {...valueProps}
              />
              {ownerNote === null ? (
                <ActionIcon
                  aria-label={`Remove ${noun} ${key === '' ? index + 1 : key}`}
                  onClick={() => onChange(pairs.filter((_, position) => position !== index))}
                >
                  <IconTrash size={16} stroke={1.6} aria-hidden />
                </ActionIcon>
              ) : (
                <span className={typography.note}>{ownerNote}</span>
              )}
            </div>
            {fieldChange !== undefined && <PreviousValue label={key} mark={fieldChange} />}
          </div>
        )
      })}
      {removed.map(({ key, mark: fieldChange }) => (
        <div key={key} className={classes.row} data-setting data-changed>
          <s className={classes.label} data-mono title={key}>
            {withWordBreaks(key)}
          </s>
          <div className={classes.control}>removed</div>
          <PreviousValue label={key} mark={fieldChange} />
        </div>
      ))}
      <div className={classes.more}>
        {collapsedCount > 0 && (
          <Button variant="subtle" size="sm" onClick={() => setShowAll(true)}>
            Show {collapsedCount} more
          </Button>
        )}
        <AddButton onAdd={() => onChange([...pairs, { key: '', value: '' }])}>Add {noun}</AddButton>
        {children}
      </div>
    </div>
  )
}

/**
 * Reads the text as Compose reads `.env`, but does not expand references to other variables. Returns no variables if
 * a line is not an assignment, because it may be a part of a value.
 */
export function parseEnvFile(pasted: string): {
  readonly variables: Array<[string, string]>
  readonly error?: string
} {
  const text = pasted.replace(/\r\n?/g, '\n')
  const variables = new Map<string, string>()
  for (let offset = 0; offset < text.length;) {
    const { name, value, end, hasBadQuotes } = parseEnvStatement(text, offset)
    if (name !== null && value !== null) variables.set(name, value.replaceAll('$$', '$'))
    else if (!/^\s*(?:#|$)/.test(text.slice(offset, end))) {
      const problem = hasBadQuotes
        ? 'has an unmatched quote.'
        : 'is not NAME=value. Put a value with several lines in quotes.'
      return { variables: [], error: `Line ${text.slice(0, end).split('\n').length} ${problem}` }
    }
    offset = end + 1
  }
  return { variables: [...variables] }
}
