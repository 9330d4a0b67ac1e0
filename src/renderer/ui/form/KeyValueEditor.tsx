// Edits a list of key and value pairs: labels, environment, driver options.
import { ActionIcon, TextInput } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import { AddButton } from '../AddButton.tsx'
import classes from './KeyValueEditor.module.css'
import { ValueInput } from './ValueInput.tsx'

export interface KeyValue {
  readonly key: string
  readonly value: string
}
export interface KeyValueEditorProps {
  readonly pairs: readonly KeyValue[]
  readonly onChange: (pairs: readonly KeyValue[]) => void
  /** The word for one key-value pair, such as `label`. It appears in the Add button and in accessible names. */
  readonly noun: string
  /** Validation errors, keyed by the index in `pairs`. */
  readonly errors?: Readonly<Record<number, { readonly key?: string; readonly value?: string } | undefined>>
  /** Masks all values or none. By default, those that may be secret are masked. */
  readonly isSecret?: boolean
  readonly disabled?: boolean
  readonly keyPlaceholder?: string
  readonly valuePlaceholder?: string
}

export function KeyValueEditor({
  pairs,
  onChange,
  noun,
  errors = {},
  isSecret,
  disabled = false,
  keyPlaceholder = 'key',
  valuePlaceholder = 'value',
}: KeyValueEditorProps) {
  const replace = (index: number, change: Partial<KeyValue>) =>
    onChange(pairs.map((pair, pairIndex) => (pairIndex === index ? { ...pair, ...change } : pair)))
  return (
    <div className={classes.editor} role="group" aria-label={`${noun}s`}>
      {pairs.map((pair, index) => (
        <div key={index} className={classes.pair}>
          <TextInput
            className={classes.field}
            aria-label={`Key of ${noun} ${index + 1}`}
            placeholder={keyPlaceholder}
            value={pair.key}
            error={errors[index]?.key}
            disabled={disabled}
            onChange={(event) => replace(index, { key: event.currentTarget.value })}
            classNames={{ input: classes.mono ?? '' }}
          />
          <span className={classes.equals} aria-hidden="true">
            =
          </span>
          <ValueInput
            // A revealed value must not pass that state to the next row when its row is removed.
            key={pair.key}
            variable={pair.key}
            isSecret={isSecret}
            className={classes.field}
            aria-label={`Value of ${noun} ${index + 1}`}
            placeholder={valuePlaceholder}
            value={pair.value}
            error={errors[index]?.value}
            disabled={disabled}
            onChange={(event) => replace(index, { value: event.currentTarget.value })}
            classNames={{ input: classes.mono ?? '' }}
          />
          <ActionIcon
            aria-label={`Remove ${noun} ${pair.key === '' ? index + 1 : pair.key}`}
            disabled={disabled}
            onClick={() => onChange(pairs.filter((_, pairIndex) => pairIndex !== index))}
          >
            <IconTrash size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </div>
      ))}
      <div>
        <AddButton disabled={disabled} onAdd={() => onChange([...pairs, { key: '', value: '' }])}>
          Add {noun}
        </AddButton>
      </div>
    </div>
  )
}
