// Form fields for a rule's trigger: a schedule with its next run times, an alert, or load.
import { Checkbox, NumberInput, SegmentedControl, Select, TextInput } from '@mantine/core'
import { useMemo } from 'react'
import { byLoad } from '../../../shared/model/automation.ts'
import { useAlertRules } from '../alerts/useAlerts.ts'
import { searched } from '../../ui/searched.ts'
import { useNow } from '../../ui/useNow.ts'
import { formatDay, inTime } from './whenWords.ts'
import { LoadPreview, type Scaled } from './LoadPreview.tsx'
import { here, type WhenRead } from './useWhen.ts'
import classes from './Automation.module.css'
import { useStacksBlock } from '../people/useOwnStacks.ts'

const whenKinds = [
  { value: 'now', label: 'Run now' },
  { value: 'schedule', label: 'On a schedule' },
  { value: 'alert', label: 'When…' },
] as const

/** Stack-scoped tokens cannot use alert triggers, because alerts cover all stacks. */
export function useWhenKinds() {
  const isWhole = useStacksBlock() === null
  return whenKinds.filter(({ value }) => isWhole || value !== 'alert')
}

interface WhenChoiceProps {
  readonly read: WhenRead
  /** Set if the action scales exactly one service, which enables the load trigger. */
  readonly scaled?: Scaled | null
  /** Marks a missing value as an error. */
  readonly isSubmitted?: boolean
}

/** Chooses between running now and creating a rule. Shown in the dialog of every action that can be automated. */
export function WhenChoice({ read, scaled = null }: WhenChoiceProps) {
  const kinds = useWhenKinds()
  return (
    <div className={classes.choice}>
      <SegmentedControl
        aria-label="When it runs"
        fullWidth
        value={read.typed.kind}
        onChange={(kind) => read.change({ kind })}
        data={scaled !== null ? [...kinds, { value: 'load', label: 'By load' }] : kinds}
      />
      <WhenFields read={read} scaled={scaled} />
    </div>
  )
}

export function WhenFields({ read, scaled = null, isSubmitted = false }: WhenChoiceProps) {
  const { typed, change, next, error } = read
  const now = useNow()
  if (typed.kind === 'alert') return <AlertSelect read={read} isSubmitted={isSubmitted} />
  if (typed.kind === 'load') return <LoadFields read={read} scaled={scaled} />
  if (typed.kind === 'commit') return <p>Runs when new commits change files of the stack.</p>
  if (typed.kind === 'now') return null
  return (
    <div className={classes.when}>
      <div className={classes.schedule}>
        <TextInput
          label="Schedule"
          data-autofocus
          value={typed.text}
          onChange={(event) => change({ text: event.currentTarget.value })}
          error={error === null ? undefined : `${error.message} ${error.hint}`}
          spellCheck={false}
          autoComplete="off"
        />
        <TimeZoneSelect value={typed.timeZone} onChange={(timeZone) => change({ timeZone })} />
      </div>
      {error === null && (
        <ol className={classes.next} aria-label="Next times" aria-live="polite">
          {next.map((at) => (
            <li key={at}>
              <time dateTime={at}>{formatDay(at, typed.timeZone)}</time>
              <span>{inTime(at, now)}</span>
            </li>
          ))}
        </ol>
      )}
      <Checkbox
        label="Catch up once if Swarmdeck was not running at that time"
        checked={typed.catchUp}
        onChange={(event) => change({ catchUp: event.currentTarget.checked })}
      />
    </div>
  )
}

interface TimeZoneSelectProps {
  readonly value: string
  readonly onChange: (timeZone: string) => void
}

function TimeZoneSelect({ value, onChange }: TimeZoneSelectProps) {
  // The runtime's list omits UTC and aliases such as Asia/Kolkata, which a rule may use.
  const zones = useMemo(
    () => [...new Set([here, 'UTC', value, ...Intl.supportedValuesOf('timeZone')])],
    [value],
  )
  return (
    <Select
      label="Time zone"
      data={zones}
      value={value}
      allowDeselect={false}
      onChange={(zone) => onChange(zone ?? value)}
      comboboxProps={{ keepMounted: false }}
      onFocus={(event) => event.currentTarget.select()}
      filter={({ search, limit }) =>
        zones
          .filter((zone) => zone.toLowerCase().includes(search.trim().toLowerCase().replaceAll(' ', '_')))
          .slice(0, limit)
          .map((zone) => ({ value: zone, label: zone }))
      }
      {...searched}
    />
  )
}

const figures = [
  { value: 'cpu', label: 'CPU' },
  { value: 'memory', label: 'Memory' },
] as const

function LoadFields({ read: { typed, change, when }, scaled }: WhenChoiceProps) {
  const { load } = typed
  const issues = byLoad.safeParse({ ...load, kind: 'load' }).error?.issues ?? []
  const number = (key: 'target' | 'min' | 'max', label: string) => (
    <NumberInput
      label={label}
      value={load[key]}
      onChange={(value) => change({ load: { ...load, [key]: Number(value) } })}
      allowDecimal={false}
      allowNegative={false}
      error={issues.find(({ path }) => path[0] === key)?.message}
    />
  )
  return (
    <div className={classes.load}>
      <Select
        label="Metric"
        data={[...figures]}
        value={load.figure}
        allowDeselect={false}
        onChange={(figure) => change({ load: { ...load, figure: figure ?? 'cpu' } })}
      />
      {number('target', 'Target (%)')}
      {number('min', 'Min replicas')}
      {number('max', 'Max replicas')}
      <p>
        The target is a percentage of a task’s limit, or of its node if it has no limit. The service scales up
        immediately, and scales down after the load has stayed low for 5 minutes.
      </p>
      {scaled && when?.kind === 'load' && <LoadPreview {...scaled} when={when} />}
    </div>
  )
}

function AlertSelect({ read: { typed, change }, isSubmitted }: WhenChoiceProps) {
  const rules = useAlertRules()
  const choices = (rules.data?.rules ?? []).map(({ id, name, on }) => ({
    value: id,
    label: on ? name : `${name} (off)`,
  }))
  return (
    <Select
      label="When this alert fires"
      description="Thresholds and durations are set in the alert rule on the Alerts page."
      placeholder="Choose an alert"
      data={choices}
      value={typed.alertRule}
      error={isSubmitted === true && typed.alertRule === null && 'Choose an alert.'}
      onChange={(alertRule) => change({ alertRule })}
      {...searched}
    />
  )
}
