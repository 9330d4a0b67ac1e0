// When something runs: in plain words with the next times, or once an alert begins.
import { Checkbox, NumberInput, SegmentedControl, Select, TextInput } from '@mantine/core'
import { byLoad } from '../../../shared/model/automation.ts'
import { useAlertRules } from '../alerts/useAlerts.ts'
import { searched } from '../../ui/searched.ts'
import { useNow } from '../../ui/useNow.ts'
import { formatDay, inTime } from './whenWords.ts'
import { LoadPreview, type Scaled } from './LoadPreview.tsx'
import type { WhenRead } from './useWhen.ts'
import classes from './Automation.module.css'
import { useStacksBlock } from '../people/useOwnStacks.ts'

const whenKinds = [
  { value: 'now', label: 'Run now' },
  { value: 'schedule', label: 'On a schedule' },
  { value: 'alert', label: 'When…' },
] as const

/** Alerts are of all stacks. */
export function useWhenKinds() {
  const isWhole = useStacksBlock() === null
  return whenKinds.filter(({ value }) => isWhole || value !== 'alert')
}

interface WhenChoiceProps {
  readonly read: WhenRead
  /** The one service that it scales, whose load may decide. */
  readonly scaled?: Scaled | null
}

/** At once, or by a rule: stands in the dialog of each action that may run by itself. */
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

export function WhenFields({ read, scaled = null }: WhenChoiceProps) {
  const { typed, change, next, error } = read
  const now = useNow()
  if (typed.kind === 'alert') return <AlertSelect read={read} />
  if (typed.kind === 'load') return <LoadFields read={read} scaled={scaled} />
  if (typed.kind === 'commit') return <p>Runs when new commits change files of the stack.</p>
  if (typed.kind === 'now') return null
  return (
    <div className={classes.when}>
      <TextInput
        label="Schedule"
        data-autofocus
        value={typed.text}
        onChange={(event) => change({ text: event.currentTarget.value })}
        error={error === null ? undefined : `${error.message} ${error.hint}`}
        spellCheck={false}
        autoComplete="off"
      />
      {error === null && (
        <ol className={classes.next} aria-label="Next times" aria-live="polite">
          {next.map((at) => (
            <li key={at}>
              <time dateTime={at}>{formatDay(at)}</time>
              <span>{inTime(at, now)}</span>
            </li>
          ))}
        </ol>
      )}
      <Checkbox
        label="If Swarmdeck was not running then, run once afterwards"
        checked={typed.catchUp}
        onChange={(event) => change({ catchUp: event.currentTarget.checked })}
      />
    </div>
  )
}

const figures = [
  { value: 'cpu', label: 'CPU' },
  { value: 'memory', label: 'Memory' },
] as const

function LoadFields({ read: { typed, change, when }, scaled }: WhenChoiceProps) {
  const { load } = typed
  const number = (key: 'target' | 'min' | 'max', label: string) => (
    <NumberInput
      label={label}
      value={load[key]}
      onChange={(value) => change({ load: { ...load, [key]: Number(value) } })}
      allowDecimal={false}
      allowNegative={false}
      error={when === null && !byLoad.shape[key].safeParse(load[key]).success}
    />
  )
  return (
    <div className={classes.load}>
      <Select
        label="Keep"
        data={[...figures]}
        value={load.figure}
        allowDeselect={false}
        onChange={(figure) => change({ load: { ...load, figure: figure ?? 'cpu' } })}
      />
      {number('target', 'around, in %')}
      {number('min', 'with at least')}
      {number('max', 'at most')}
      <p>
        {load.min > load.max
          ? 'The least number of replicas is above the most.'
          : 'Percent of what a task may use: its limit, else all of its node. More replicas start at once, fewer remain only after 5 minutes.'}
      </p>
      {scaled && when?.kind === 'load' && <LoadPreview {...scaled} when={when} />}
    </div>
  )
}

function AlertSelect({ read: { typed, change } }: { readonly read: WhenRead }) {
  const rules = useAlertRules()
  const choices = (rules.data?.rules ?? []).map(({ id, name, on }) => ({
    value: id,
    label: on ? name : `${name} (off)`,
  }))
  return (
    <Select
      label="When this alert begins"
      description="Limits and durations are those of the alert’s rule, on the page Alerts."
      placeholder="Choose an alert"
      data={choices}
      value={typed.alertRule}
      onChange={(alertRule) => change({ alertRule })}
      {...searched}
    />
  )
}
