// An alert rule with its status, condition, channels and a timeline of the last week.
import { Button, Switch } from '@mantine/core'
import type { Alert, AlertChannel, AlertRule } from '#shared/state/alert.ts'
import { WEEK_MS } from '#shared/util/unitSizes.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { formatExact, formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useNow } from '#ui/useNow.ts'
import { describeRule } from './ruleLabels.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'

export interface RuleRowProps {
  readonly rule: AlertRule
  readonly channels: readonly AlertChannel[]
  /** The rule's alerts in this cluster over the last 30 days. */
  readonly alerts: readonly Alert[]
  /** The name of the always-on host, if the rule is not the same there. */
  readonly differsOn?: string
  readonly onEdit: () => void
}

export function RuleRow({ rule, channels, alerts, differsOn, onEdit }: RuleRowProps) {
  const client = useClient()
  const save = useRuleChange(async (on: boolean) => {
    // Someone else may have changed or removed the rule since the page loaded it.
    const current = (await client.alerts.rules()).rules.find(({ id }) => id === rule.id)
    if (current !== undefined) await client.alerts.saveRule({ ...current, on })
  })
  const channelNames = channels.filter(({ id }) => rule.channels.includes(id)).map(({ name }) => name)
  const description =
    differsOn === undefined
      ? describeRule(rule)
      : `Not the same on ${differsOn}. Save it to apply it to both.`
  const firing = alerts.filter(({ endedAt }) => endedAt === null)
  const isCritical = firing.some(({ severity }) => severity === 'critical')
  return (
    <li className={classes.ruleRow}>
      <strong>{rule.name}</strong>
      <span className={classes.condition} title={description}>
        {description}
      </span>
      <span>
        {rule.on && firing.length > 0 && (
          <StatusLabel status={isCritical ? 'bad' : 'warn'}>Firing</StatusLabel>
        )}
      </span>
      <span className={classes.channelNames} title={channelNames.join(', ')}>
        {channelNames.join(', ')}
      </span>
      <WeekTimeline alerts={alerts} />
      <Button size="xs" variant="default" aria-label={`Edit ${rule.name}`} onClick={onEdit}>
        Edit…
      </Button>
      <Switch
        checked={rule.on}
        disabled={save.isPending}
        aria-label={`Enable ${rule.name}`}
        onChange={(event) => save.mutate(event.currentTarget.checked, { onError: notifyError })}
      />
    </li>
  )
}

/** Draws the last seven days as a bar, with a mark for each alert. */
function WeekTimeline({ alerts }: Pick<RuleRowProps, 'alerts'>) {
  const now = useNow()
  const from = now - WEEK_MS
  const marks = alerts.flatMap(({ id, since, endedAt, severity, text }) => {
    const start = Math.max(from, Date.parse(since))
    const end = endedAt === null ? now : Date.parse(endedAt)
    return end < from ? [] : [{ id, severity, start, end, title: `${text}, ${formatExact(since)}` }]
  })
  const percent = (ms: number): string => `${(100 * ms) / WEEK_MS}%`
  return (
    <span className={classes.week} role="img" aria-label={`${formatPlural(marks.length, 'alert')} in 7 days`}>
      {marks.map(({ id, severity, start, end, title }) => (
        <i
          key={id}
          data-severity={severity}
          title={title}
          style={{ right: percent(Math.max(0, now - end)), width: percent(end - start) }}
        />
      ))}
    </span>
  )
}
