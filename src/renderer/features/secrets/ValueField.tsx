// Input for the value of a secret or config. The value can be typed, generated, or taken from a file, a
// plugin or an existing version.
import {
  Button,
  FileInput,
  Group,
  Input,
  NumberInput,
  SegmentedControl,
  Select,
  Switch,
  Textarea,
  TextInput,
} from '@mantine/core'
import { useState } from 'react'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { formatBytes } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import {
  SIZE_LIMIT_KIB,
  readFileValue,
  trimTrailingNewline,
  withRandomValue,
  type ParsedValue,
  type ValueForm,
  type ValueSource,
} from './valueForm.ts'
import classes from './Secrets.module.css'
import { CopyButton } from '#ui/CopyButton.tsx'

export interface ValueFieldProps {
  readonly kind: ObjectKind
  readonly form: ValueForm
  readonly parsed: ParsedValue
  readonly onChange: (patch: Partial<ValueForm>) => void
  /** Existing versions that the user can select instead of entering a new value. */
  readonly versions?: readonly SwarmObject[]
  /** Offers a secret driver plugin as a source. Applies only to new secrets. */
  readonly allowDriver?: boolean
}

const sourceLabels: Readonly<Record<ValueSource, string>> = {
  text: 'Text',
  file: 'File',
  generated: 'Random',
  driver: 'Plugin',
  version: 'Existing version',
}
const alphabets = [
  { value: 'letters', label: 'Letters and digits' },
  { value: 'hex', label: 'Hexadecimal' },
  { value: 'printable', label: 'Letters, digits and symbols' },
] as const

export function ValueField({
  kind,
  form,
  parsed,
  onChange,
  versions = [],
  allowDriver = false,
}: ValueFieldProps) {
  const [isShown, setShown] = useState(false)
  const [fileError, setFileError] = useState<string | null>(null)
  const sources: readonly ValueSource[] = [
    'text',
    'file',
    ...(kind === 'secret' ? (['generated'] as const) : []),
    ...(allowDriver ? (['driver'] as const) : []),
    ...(versions.length > 0 ? (['version'] as const) : []),
  ]
  const error = 'error' in parsed && !parsed.isEmpty ? parsed.error : undefined
  const limit = `Must be under ${SIZE_LIMIT_KIB[kind]} KiB${kind === 'config' ? ' (500 KiB before Docker Engine 23)' : ''}.`
  const isRandom = form.source === 'generated'
  const trimmed = kind === 'secret' ? trimTrailingNewline(form) : null
  const choose = (file: File | null) => {
    setFileError(null)
    if (file === null) return onChange({ file: null })
    // Do not read a file that is far over the limit. Validation needs only the size to reject it.
    if (file.size > SIZE_LIMIT_KIB[kind] * 1024 * 4)
      return onChange({ file: { name: file.name, bytes: file.size, base64: '' } })
    readFileValue(file).then(
      (chosen) => onChange({ file: chosen }),
      () => setFileError(`${file.name} could not be read.`),
    )
  }
  return (
    <div className={classes.form}>
      <Input.Wrapper label="Value" labelElement="div">
        <SegmentedControl
          fullWidth
          aria-label="Value source"
          value={form.source}
          onChange={(value) => {
            const source = sources.find((each) => each === value) ?? 'text'
            // Keep a random value that the user may already have copied.
            onChange(
              source === 'generated' && form.generated === ''
                ? withRandomValue(form, { source })
                : { source },
            )
          }}
          data={sources.map((value) => ({ value, label: sourceLabels[value] }))}
        />
      </Input.Wrapper>
      {(form.source === 'text' || isRandom) && (
        <>
          <Textarea
            aria-label="Value"
            className={`${classes.value} ${kind === 'secret' && !isShown ? classes.covered : ''}`}
            autosize
            minRows={kind === 'secret' ? 1 : 3}
            maxRows={10}
            value={isRandom ? form.generated : form.text}
            readOnly={isRandom}
            onChange={(event) => onChange({ text: event.currentTarget.value })}
            error={!isRandom && error}
            autoComplete="off"
            autoCorrect="off"
            spellCheck={false}
          />
          {kind === 'secret' && (
            <Group justify="space-between">
              <Switch
                label="Show value"
                checked={isShown}
                onChange={(event) => setShown(event.currentTarget.checked)}
              />
              {isRandom && <CopyButton text={form.generated} label="Copy" variant="text" />}
            </Group>
          )}
        </>
      )}
      {form.source === 'file' && (
        <FileInput
          label="File"
          description={form.file === null ? limit : `${form.file.name}, ${formatBytes(form.file.bytes)}.`}
          placeholder="Choose a file…"
          onChange={choose}
          error={fileError ?? error}
          clearable
          clearButtonProps={{ 'aria-label': 'Clear file' }}
        />
      )}
      {trimmed !== null && (
        <p className={classes.lineEnd} role="status">
          <StatusLabel status="warn">The value ends with a line break.</StatusLabel>
          <span>Most programs treat the line break as part of the password.</span>
          <Button size="compact-xs" variant="default" onClick={() => onChange(trimmed)}>
            Remove the line break
          </Button>
        </p>
      )}
      {isRandom && (
        <div className={classes.two}>
          <NumberInput
            label="Characters"
            value={form.length}
            onChange={(length) => onChange(withRandomValue(form, { length }))}
            error={error}
            clampBehavior="none"
          />
          <Select
            label="Character set"
            data={alphabets.map((each) => ({ ...each }))}
            value={form.alphabet}
            allowDeselect={false}
            onChange={(value) =>
              onChange(
                withRandomValue(form, {
                  alphabet: alphabets.find((each) => each.value === value)?.value ?? 'letters',
                }),
              )
            }
          />
        </div>
      )}
      {form.source === 'driver' && (
        <TextInput
          label="Secret driver"
          description="A plugin installed on every manager, such as vault:latest. It looks up the value by the secret’s name and labels."
          value={form.driver}
          onChange={(event) => onChange({ driver: event.currentTarget.value })}
          error={error}
          classNames={{ input: classes.mono ?? '' }}
          autoComplete="off"
          spellCheck={false}
        />
      )}
      {form.source === 'version' && (
        <Select
          label="Version"
          description="Use this to finish an interrupted rotation or to revert to an older version."
          data={versions.map(({ name }) => name)}
          value={form.version === '' ? null : form.version}
          allowDeselect={false}
          onChange={(version) => onChange({ version: version ?? '' })}
        />
      )}
    </div>
  )
}
