// A rule: what is watched for, how long it must last, where, and who is told.
import { Button, Checkbox, MultiSelect, NumberInput, Select, TagsInput, TextInput } from '@mantine/core'
import { useState, type FormEvent } from 'react'
import { alertRule, type AlertChannel, type AlertRule } from '../../../shared/model/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { RulePreview } from './RulePreview.tsx'
import { findingWords, selfLabels } from './ruleWords.ts'
import { useRuleChange } from './useAlerts.ts'
import form from '../../ui/DialogForm.module.css'

export interface RuleFormProps {
  /** The cluster that it is tried on. */
  readonly connectionId: string
  readonly rule: AlertRule
  readonly channels: readonly AlertChannel[]
  /** Names of nodes, services and stacks. */
  readonly names: readonly string[]
  readonly isNew: boolean
  readonly onClose: () => void
}

const kinds = [
  { value: 'finding', label: 'Something is wrong' },
  { value: 'cpu', label: 'CPU of a node' },
  { value: 'memory', label: 'Memory of a node' },
  { value: 'disk', label: 'Disk of a node' },
  { value: 'serviceCpu', label: 'CPU of a service' },
  { value: 'serviceMemory', label: 'Memory of a service' },
  { value: 'deploy', label: 'A deploy failed' },
  { value: 'automation', label: 'A rule of Automation or a backup failed' },
  { value: 'operation', label: 'Another operation failed' },
  { value: 'away', label: 'The cluster is out of reach' },
  ...Object.entries(selfLabels).map(([value, label]) => ({ value, label })),
]
/** What the form calls a figure, and what a rule does. */
const figures: Readonly<Record<string, { of: 'node' | 'service'; figure: 'cpu' | 'memory' | 'disk' }>> = {
  cpu: { of: 'node', figure: 'cpu' },
  memory: { of: 'node', figure: 'memory' },
  disk: { of: 'node', figure: 'disk' },
  serviceCpu: { of: 'service', figure: 'cpu' },
  serviceMemory: { of: 'service', figure: 'memory' },
}
function choiceOf(when: AlertRule['when']): string {
  if (when.kind === 'failed' || when.kind === 'self') return when.what
  if (when.kind !== 'figure') return when.kind
  const { of, figure } = when
  return (
    Object.keys(figures).find((key) => figures[key]?.of === of && figures[key].figure === figure) ?? 'cpu'
  )
}
const findingChoices = Object.entries(findingWords).map(([value, label]) => ({ value, label }))

/** The usual ones, and what a rule has already. */
const remindersWith = (present: number) =>
  [...new Set([0, 1, 4, 12, 24, present])]
    .sort((a, b) => a - b)
    .map((hours) => ({ value: String(hours), label: hours === 0 ? 'Never' : `Every ${hours} h` }))

export function RuleForm({ connectionId, rule, channels, names, isNew, onClose }: RuleFormProps) {
  const client = useClient()
  const { when } = rule
  const [name, setName] = useState(rule.name)
  const [kind, setKind] = useState(choiceOf(when))
  const [findings, setFindings] = useState<string[]>(when.kind === 'finding' ? [...when.findings] : [])
  const [over, setOver] = useState<number | string>(when.kind === 'figure' ? when.over : 85)
  const [minutes, setMinutes] = useState<number | string>(rule.minutes)
  const [only, setOnly] = useState<string[]>([...rule.only])
  const [told, setTold] = useState<string[]>([...rule.channels])
  const [remindHours, setRemindHours] = useState(String(rule.remindHours))
  const [isAsked, setAsked] = useState(false)
  const save = useRuleChange((next: AlertRule) => client.alerts.saveRule(next), onClose)
  const remove = useRuleChange(() => client.alerts.removeRule({ id: rule.id }), onClose)
  const figure = figures[kind]
  const draft = {
    ...rule,
    name,
    minutes,
    only,
    channels: told,
    remindHours: Number(remindHours),
    when:
      figure !== undefined
        ? { kind: 'figure', ...figure, over }
        : kind === 'finding'
          ? { kind, findings }
          : kind === 'away'
            ? { kind }
            : { kind: kind in selfLabels ? 'self' : 'failed', what: kind },
  }
  const read = alertRule.safeParse(draft)
  const preview = alertRule.safeParse({ ...draft, name: 'preview', channels: [] })
  const wrong = (field: string): string | undefined =>
    isAsked ? read.error?.issues.find(({ path }) => path.at(-1) === field)?.message : undefined
  const submit = (event: FormEvent) => {
    event.preventDefault()
    setAsked(true)
    if (read.success) save.mutate(read.data)
  }
  const error = save.error ?? remove.error
  return (
    <form className={form.form} onSubmit={submit} noValidate>
      <TextInput
        label="Name"
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
        error={wrong('name')}
        data-autofocus
      />
      <Select
        label="When"
        data={kinds}
        value={kind}
        allowDeselect={false}
        onChange={(value) => setKind(value ?? 'finding')}
      />
      {kind === 'finding' && (
        <MultiSelect
          label="What is wrong"
          data={findingChoices}
          value={findings}
          onChange={setFindings}
          error={wrong('findings') === undefined ? undefined : 'Choose at least one.'}
        />
      )}
      {figure !== undefined && (
        <NumberInput
          label="Over"
          description={
            figure.of === 'service'
              ? 'Of the limit of a task; of its whole node where the service has none.'
              : undefined
          }
          suffix=" %"
          min={1}
          max={100}
          value={over}
          onChange={setOver}
          error={wrong('over')}
        />
      )}
      <NumberInput
        label="For at least"
        suffix=" min"
        min={0}
        max={1440}
        value={minutes}
        onChange={setMinutes}
        error={wrong('minutes')}
      />
      {kind !== 'away' && !(kind in selfLabels) && (
        <TagsInput
          label="Only on"
          description="Names of nodes, services or stacks. Empty: on all."
          data={[...names]}
          value={only}
          onChange={setOnly}
        />
      )}
      {preview.success && <RulePreview connectionId={connectionId} rule={preview.data} />}
      {channels.length > 0 && (
        <Checkbox.Group label="Notify, besides this desktop" value={told} onChange={setTold}>
          {channels.map(({ id, name: label }) => (
            <Checkbox key={id} value={id} label={label} />
          ))}
        </Checkbox.Group>
      )}
      <Select
        label="Remind while it lasts"
        data={remindersWith(rule.remindHours)}
        value={remindHours}
        allowDeselect={false}
        onChange={(value) => setRemindHours(value ?? '0')}
      />
      {error !== null && <ErrorNotice error={errorData(error)} title="The rule is as it was." />}
      <div className={form.foot}>
        <span className={form.note}>Rules hold for all clusters.</span>
        {!isNew && (
          <Button
            variant="default"
            color="red"
            loading={remove.isPending}
            onClick={() => remove.mutate(undefined)}
          >
            Remove
          </Button>
        )}
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" loading={save.isPending}>
          Save rule
        </Button>
      </div>
    </form>
  )
}
