// Form fields for an automation rule's trigger, which can be a schedule, an alert or the load on a
// service. A schedule also shows its next run times.
import { Checkbox, Menu, NumberInput, SegmentedControl, Select, TextInput } from '@mantine/core'
import { useMemo } from 'react'
import { loadTrigger } from '#shared/state/automation.ts'
import { useAlertRules } from '#api/useAlertRules.ts'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import { useNow } from '#ui/useNow.ts'
import { formatRunTime } from './ruleLabels.ts'
import { formatTimeUntil } from '#ui/format.ts'
import { AutoscalingPreview, type ScaleTarget } from './AutoscalingPreview.tsx'
import { localTimeZone, type TriggerState } from './useTrigger.ts'
import classes from './Triggers.module.css'
import { useStacksBlock } from '#api/useStackScope.ts'

const TRIGGER_KINDS = [
  { value: 'now', label: 'Run now' },
  { value: 'schedule', label: 'On a schedule' },
  { value: 'alert', label: 'On an alert' },
] as const

/**
 * Returns the trigger types that the user can choose. Alerts cover all stacks, so the alert trigger is hidden
 * if the user's access token is limited to certain stacks.
 */
export function useTriggerKinds() {
  const hasFullAccess = useStacksBlock() === null
  return TRIGGER_KINDS.filter(({ value }) => hasFullAccess || value !== 'alert')
}

interface TriggerFieldsProps {
  readonly trigger: TriggerState
  /**
   * The service to scale, if the action scales exactly one service. The "Based on load" trigger requires it.
   */
  readonly scaleTarget?: ScaleTarget | null
  /** True once the user has submitted the form. Empty required fields show an error only after that. */
  readonly isSubmitted?: boolean
  /** Omits `ScheduleOptions`, and shows only the next run. */
  readonly isCompact?: boolean
}

function useTriggerChoices(scaleTarget: ScaleTarget | null) {
  const kinds = useTriggerKinds()
  return scaleTarget === null ? kinds : [...kinds, { value: 'load', label: 'Based on load' } as const]
}

/** The items for the confirm button's menu, in the dialog of an action that can become a rule. */
export function TriggerMenuItems({ trigger, scaleTarget = null }: TriggerFieldsProps) {
  return useTriggerChoices(scaleTarget)
    .filter(({ value }) => value !== trigger.values.kind)
    .map(({ value, label }) => (
      <Menu.Item key={value} onClick={() => trigger.change({ kind: value })}>
        {value === 'now' ? label : `${label}…`}
      </Menu.Item>
    ))
}

/** The trigger of the rule that an action's dialog creates. Render `ScheduleOptions` under the dialog's Details. */
export function TriggerPicker({ trigger, scaleTarget = null }: TriggerFieldsProps) {
  const choices = useTriggerChoices(scaleTarget).filter(({ value }) => value !== 'now')
  return (
    <div className={classes.choice}>
      {choices.length > 1 && (
        <SegmentedControl
          aria-label="Trigger"
          fullWidth
          value={trigger.values.kind}
          onChange={(kind) => trigger.change({ kind })}
          data={choices}
        />
      )}
      <TriggerFields trigger={trigger} scaleTarget={scaleTarget} isCompact />
    </div>
  )
}

export function TriggerFields({
  trigger,
  scaleTarget = null,
  isSubmitted = false,
  isCompact = false,
}: TriggerFieldsProps) {
  const { values, change, next, error } = trigger
  if (values.kind === 'alert') return <AlertSelect trigger={trigger} isSubmitted={isSubmitted} />
  if (values.kind === 'load') return <LoadFields trigger={trigger} scaleTarget={scaleTarget} />
  if (values.kind === 'commit') return <p>Runs when new commits change the stack’s files.</p>
  if (values.kind === 'now') return null
  return (
    <div className={classes.when}>
      <div className={classes.schedule}>
        <TextInput
          label="Schedule"
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          description={
            isCompact && next[0] !== undefined && `Next: ${formatRunTime(next[0], values.timeZone)}`
          }
          data-autofocus
          value={values.text}
          onChange={(event) => change({ text: event.currentTarget.value })}
          error={error === null ? undefined : `${error.message} ${error.hint}`}
          spellCheck={false}
          autoComplete="off"
        />
        <TimeZoneSelect value={values.timeZone} onChange={(timeZone) => change({ timeZone })} />
      </div>
      {!isCompact && <ScheduleOptions trigger={trigger} />}
    </div>
  )
}

export function ScheduleOptions({ trigger: { values, catchUp, change, next, error } }: TriggerFieldsProps) {
  const now = useNow()
  if (values.kind !== 'schedule') return null
  return (
    <div className={classes.when}>
      {error === null && (
        <ol className={classes.next} aria-label="Next run times" aria-live="polite">
          {next.map((at) => (
            <li key={at}>
              <time dateTime={at}>{formatRunTime(at, values.timeZone)}</time>
              <span>{formatTimeUntil(at, now)}</span>
            </li>
          ))}
        </ol>
      )}
      <Checkbox
        label="If scheduled runs are missed, run once as soon as possible"
        checked={catchUp}
        onChange={(event) => change({ catchUp: event.currentTarget.checked })}
      />
    </div>
  )
}

interface TimeZoneSelectProps {
  readonly value: string
  readonly onChange: (timeZone: string) => void
}

export function TimeZoneSelect({ value, onChange }: TimeZoneSelectProps) {
  // Intl.supportedValuesOf omits UTC and aliases such as Asia/Kolkata. Add UTC, the local zone and the
  // selected zone explicitly, so that they are always listed.
  const zones = useMemo(
    () => [...new Set([localTimeZone, 'UTC', value, ...Intl.supportedValuesOf('timeZone')])],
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
      {...searchableSelectProps}
    />
  )
}

const METRIC_OPTIONS = [
  { value: 'cpu', label: 'CPU' },
  { value: 'memory', label: 'Memory' },
] as const

function LoadFields({ trigger: { values, change, when }, scaleTarget }: TriggerFieldsProps) {
  const { load } = values
  const issues = loadTrigger.safeParse({ ...load, kind: 'load' }).error?.issues ?? []
  const renderNumberField = (key: 'target' | 'min' | 'max', label: string) => (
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
        data={[...METRIC_OPTIONS]}
        value={load.figure}
        allowDeselect={false}
        onChange={(figure) => change({ load: { ...load, figure: figure ?? 'cpu' } })}
      />
      {renderNumberField('target', 'Target (%)')}
      {renderNumberField('min', 'Min replicas')}
      {renderNumberField('max', 'Max replicas')}
      <p>
        The target is a percentage of a task’s resource limit, or of the node’s capacity if there is no limit.
        The service scales up immediately, and scales down after the load has stayed low for 5 minutes.
      </p>
      {scaleTarget && when?.kind === 'load' && <AutoscalingPreview {...scaleTarget} when={when} />}
    </div>
  )
}

function AlertSelect({ trigger: { values, change }, isSubmitted }: TriggerFieldsProps) {
  const rules = useAlertRules()
  const choices = (rules.data?.rules ?? []).map(({ id, name, on }) => ({
    value: id,
    label: on ? name : `${name} (off)`,
  }))
  return (
    <Select
      label="When this alert fires"
      description="Thresholds and durations are set in the alert rule under Automation ▸ Alerts."
      placeholder="Choose an alert"
      data={choices}
      value={values.alertRule}
      error={isSubmitted === true && values.alertRule === null && 'Choose an alert.'}
      onChange={(alertRule) => change({ alertRule })}
      {...searchableSelectProps}
    />
  )
}
