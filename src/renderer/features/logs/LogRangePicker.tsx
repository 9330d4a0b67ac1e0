// Selects how much log history to load: a preset, or a custom time and line count.
import { Button, Popover, TextInput } from '@mantine/core'
import { IconChevronDown, IconClock } from '@tabler/icons-react'
import { useState } from 'react'
import { logQuery } from '#shared/contract/logs.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { rangeLabel, rangePresets, type LogRange } from './logRange.ts'
import classes from './LogsPane.module.css'

export interface LogRangePickerProps {
  readonly range: LogRange
  readonly onRange: (range: LogRange) => void
}

function validateRange(values: { readonly since: string; readonly tail: string }): Validated<LogRange> {
  const since = logQuery.shape.since.safeParse(values.since.trim() || undefined)
  const tail = logQuery.shape.tail.safeParse(values.tail.trim() === '' ? 'all' : Number(values.tail))
  if (since.success && tail.success) return { data: { tail: tail.data, since: since.data ?? null } }
  return {
    errors: {
      ...(!since.success && { since: 'Enter a time such as 15m, 2h or 2026-01-31T10:00:00Z.' }),
      ...(!tail.success && { tail: 'Enter a whole number up to 100,000, or leave empty to load all lines.' }),
    },
  }
}

export function LogRangePicker({ range, onRange }: LogRangePickerProps) {
  const [opened, setOpened] = useState(false)
  const form = useFormState({
    initial: { since: range.since ?? '', tail: range.tail === 'all' ? '' : String(range.tail) },
    validate: validateRange,
    showErrors: 'onSubmit',
  })
  const choose = (next: LogRange) => {
    onRange(next)
    setOpened(false)
  }
  return (
    <Popover opened={opened} onChange={setOpened} position="bottom-start" trapFocus>
      <Popover.Target>
        <Button
          variant="default"
          leftSection={<IconClock size={14} stroke={1.6} aria-hidden />}
          rightSection={<IconChevronDown size={14} stroke={1.6} aria-hidden />}
          onClick={() => setOpened((now) => !now)}
        >
          {rangeLabel(range)}
        </Button>
      </Popover.Target>
      <Popover.Dropdown aria-label="Log range" className={classes.range}>
        {rangePresets.map((preset) => (
          <Button
            key={preset.label}
            variant="subtle"
            justify="start"
            aria-pressed={rangeLabel(range) === preset.label}
            onClick={() => choose(preset.range)}
          >
            {preset.label}
          </Button>
        ))}
        <form className={classes.custom} onSubmit={form.onSubmit(choose)}>
          <TextInput label="Since" placeholder="15m, 2h, 2026-01-31T10:00:00Z" {...form.text('since')} />
          <TextInput label="Lines per task" placeholder="all" inputMode="numeric" {...form.text('tail')} />
          <Button variant="default" type="submit">
            Load
          </Button>
        </form>
      </Popover.Dropdown>
    </Popover>
  )
}
