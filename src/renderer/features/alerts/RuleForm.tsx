// Edits an alert rule: its condition, duration, scope and channels.
import { Button, Checkbox, MultiSelect, NumberInput, Select, TagsInput, TextInput } from '@mantine/core'
import { useState } from 'react'
import { mergeFields, mergeLists } from '#shared/util/mergeEdits.ts'
import { alertRule, type AlertChannel, type AlertRule } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { RulePreview } from './RulePreview.tsx'
import { FINDING_LABELS, SELF_MONITORING_LABELS } from './ruleLabels.ts'
import { useRuleChange } from './useAlerts.ts'
import { ConfirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'

export interface RuleFormProps {
  /** The cluster whose history is used to preview the rule. */
  readonly connectionId: string
  readonly rule: AlertRule
  readonly channels: readonly AlertChannel[]
  /** The node, service and stack names to suggest when the user limits the rule's scope. */
  readonly names: readonly string[]
  readonly isNew: boolean
  readonly onClose: () => void
}

const conditionOptions = [
  { value: 'finding', label: 'A health problem is detected' },
  { value: 'cpu', label: 'Node CPU usage' },
  { value: 'memory', label: 'Node memory usage' },
  { value: 'disk', label: 'Node disk usage' },
  { value: 'serviceCpu', label: 'Service CPU usage' },
  { value: 'serviceMemory', label: 'Service memory usage' },
  { value: 'deploy', label: 'A deploy failed' },
  { value: 'automation', label: 'An automation rule or a backup failed' },
  { value: 'operation', label: 'Another operation failed (not a deploy, rule or backup)' },
  { value: 'away', label: 'The cluster is unreachable' },
  ...Object.entries(SELF_MONITORING_LABELS).map(([value, label]) => ({ value, label })),
]
/** Maps each metric choice in the form to the fields of the rule. */
const METRIC_CHOICES: Readonly<
  Record<string, { of: 'node' | 'service'; figure: 'cpu' | 'memory' | 'disk' }>
> = {
  cpu: { of: 'node', figure: 'cpu' },
  memory: { of: 'node', figure: 'memory' },
  disk: { of: 'node', figure: 'disk' },
  serviceCpu: { of: 'service', figure: 'cpu' },
  serviceMemory: { of: 'service', figure: 'memory' },
}
function choiceOf(when: AlertRule['when']): string {
  if (when.kind === 'failed' || when.kind === 'self') return when.what
  if (when.kind !== 'figure') return when.kind
  const { of, figure: metric } = when
  return (
    Object.keys(METRIC_CHOICES).find(
      (key) => METRIC_CHOICES[key]?.of === of && METRIC_CHOICES[key].figure === metric,
    ) ?? 'cpu'
  )
}
const findingChoices = Object.entries(FINDING_LABELS).map(([value, label]) => ({ value, label }))

/** Returns the standard reminder intervals, plus the rule's current interval. */
const getReminderOptions = (current: number) =>
  [...new Set([0, 1, 4, 12, 24, current])]
    .sort((a, b) => a - b)
    .map((hours) => ({ value: String(hours), label: hours === 0 ? 'Never' : `Every ${hours} h` }))

interface RuleValues {
  readonly name: string
  readonly kind: string
  readonly findings: string[]
  readonly over: number | string
  readonly minutes: number | string
  readonly only: string[]
  readonly channels: string[]
  readonly remindHours: string
}

const toValues = ({ name, when, minutes, only, channels, remindHours }: AlertRule): RuleValues => ({
  name,
  kind: choiceOf(when),
  findings: when.kind === 'finding' ? [...when.findings] : [],
  over: when.kind === 'figure' ? when.over : 85,
  minutes,
  only: [...only],
  channels: [...channels],
  remindHours: String(remindHours),
})

function toCondition({ kind, findings, over }: RuleValues) {
  if (kind in METRIC_CHOICES) return { kind: 'figure', ...METRIC_CHOICES[kind], over }
  if (kind === 'finding') return { kind, findings }
  return kind === 'away' ? { kind } : { kind: kind in SELF_MONITORING_LABELS ? 'self' : 'failed', what: kind }
}

export function RuleForm({ connectionId, rule, channels, names, isNew, onClose }: RuleFormProps) {
  const client = useClient()
  const validateRule = (values: RuleValues) =>
    validate(alertRule, {
      ...rule,
      ...values,
      remindHours: Number(values.remindHours),
      when: toCondition(values),
    })
  const form = useFormState({ initial: toValues(rule), validate: validateRule, showErrors: 'afterSubmit' })
  const { kind } = form.values
  const save = useRuleChange(async (next: AlertRule) => {
    const current = (await client.alerts.rules()).rules.find(({ id }) => id === rule.id) ?? rule
    const subscribed = mergeLists(current.channels, rule.channels, next.channels)
    await client.alerts.saveRule({ ...mergeFields(current, rule, next), channels: subscribed })
  }, onClose)
  const [isRemoving, setRemoving] = useState(false)
  const remove = useRuleChange(() => client.alerts.removeRule({ id: rule.id }), onClose)
  const metric = METRIC_CHOICES[kind]
  const preview = validateRule({ ...form.values, name: 'preview', channels: [] }).data
  if (isRemoving)
    return (
      <ConfirmRemoval
        intro={`“${rule.name}” will be removed for all clusters. To keep its settings, turn it off instead.`}
        confirm="Remove rule"
        remove={() => remove.mutateAsync(undefined)}
        onClose={() => setRemoving(false)}
      />
    )
  return (
    <DialogForm
      form={form}
      onSubmit={(next) => save.mutateAsync(next)}
      onCancel={onClose}
      submitLabel="Save rule"
      errorTitle="The rule could not be changed."
      note="Rules apply to all clusters."
      extraButton={
        !isNew && (
          <Button variant="default" size="md" color="red" onClick={() => setRemoving(true)}>
            Remove…
          </Button>
        )
      }
    >
      <TextInput label="Name" {...form.text('name')} data-autofocus />
      <Select label="When" data={conditionOptions} {...form.select('kind')} />
      {kind === 'finding' && (
        <MultiSelect
          label="Problems"
          data={findingChoices}
          {...form.field('findings')}
          error={form.errors['when.findings'] && 'Choose at least one.'}
        />
      )}
      {metric !== undefined && (
        <NumberInput
          label="Threshold"
          description={
            metric.of === 'service'
              ? 'Percentage of each task’s resource limit. If the service has no limit, the node’s capacity is used.'
              : undefined
          }
          suffix="%"
          min={1}
          max={100}
          {...form.field('over')}
          error={form.errors['when.over']}
        />
      )}
      <NumberInput label="Minimum duration" suffix=" min" min={0} max={1440} {...form.field('minutes')} />
      {kind !== 'away' && !(kind in SELF_MONITORING_LABELS) && (
        <TagsInput
          label="Limit to"
          description="Names of nodes, services or stacks. Leave empty to include all."
          data={[...names]}
          {...form.field('only')}
        />
      )}
      {preview !== undefined && <RulePreview connectionId={connectionId} rule={preview} />}
      {channels.length > 0 && (
        <Checkbox.Group label="Also notify these channels" {...form.field('channels')}>
          {channels.map(({ id, name: label }) => (
            <Checkbox key={id} value={id} label={label} />
          ))}
        </Checkbox.Group>
      )}
      <Select
        label="Reminder interval"
        data={getReminderOptions(rule.remindHours)}
        {...form.select('remindHours')}
      />
    </DialogForm>
  )
}
