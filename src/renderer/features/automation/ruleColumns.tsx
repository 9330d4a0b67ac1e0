import { Button, Switch } from '@mantine/core'
import type { AlertRule } from '#shared/state/alert.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { Dash } from '#ui/Dash.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, Facet } from '#ui/table/column.ts'
import typography from '#ui/typography.module.css'
import { useNow } from '#ui/useNow.ts'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './Automation.module.css'
import { formatRunTime, getRuleStatus, describeTrigger } from '../ruleTriggers/ruleLabels.ts'
import { formatTimeUntil } from '#ui/format.ts'
import type { ClusterHost } from '#shared/state/clusterHost.ts'

export type RuleRow = AutomationState

const TRIGGER_LABELS = {
  schedule: 'On a schedule',
  alert: 'On an alert',
  commit: 'On new commits',
  load: 'Based on load',
} as const

/** Most urgent first. */
const STATE_ORDER = ['Failed', 'Blocked', 'Unknown', 'Running', 'Active', 'Off']

export const ruleFacets = (host: ClusterHost): readonly Facet<RuleRow>[] => [
  {
    id: 'state',
    label: 'State',
    kind: 'joined',
    of: (rule) => getRuleStatus(rule, host).word,
    order: STATE_ORDER,
  },
  { id: 'kind', label: 'Kind', kind: 'menu', of: ({ when }) => TRIGGER_LABELS[when.kind] },
]

/** Text of the "Next run" column for triggers that have no scheduled time. */
const NEXT_RUN_LABELS = {
  alert: 'on the next alert',
  commit: 'on the next commit',
  load: 'when load changes',
} as const

const FROM_LABELS = ' from labels'

const getLocation = ({ host }: RuleRow): string => host ?? 'This computer'
const runsOnColumn: Column<RuleRow> = {
  id: 'host',
  label: 'Runs on',
  width: 120,
  priority: 2,
  sortBy: getLocation,
  text: getLocation,
  cell: getLocation,
}

export const ruleColumns = (alerts: readonly AlertRule[], host: ClusterHost): readonly Column<RuleRow>[] => [
  {
    id: 'state',
    label: 'State',
    width: 110,
    hideable: false,
    sortBy: (rule) => STATE_ORDER.indexOf(getRuleStatus(rule, host).word),
    cell: (rule) => {
      const { status, word } = getRuleStatus(rule, host)
      return <StatusLabel status={status}>{word}</StatusLabel>
    },
  },
  {
    id: 'name',
    label: 'Rule',
    width: 200,
    characters: ({ name, fromLabels }) => name.length + (fromLabels ? FROM_LABELS.length : 0),
    hideable: false,
    sortBy: ({ name }) => name,
    cell: ({ name, fromLabels }) => (
      <>
        <b>{name}</b>
        {fromLabels && FROM_LABELS}
      </>
    ),
  },
  {
    id: 'when',
    label: 'When',
    width: 170,
    characters: ({ when }) => describeTrigger(when, alerts).length,
    sortBy: ({ when }) => describeTrigger(when, alerts),
    text: ({ when }) => describeTrigger(when, alerts),
    cell: ({ when }) => <span title={describeTrigger(when, alerts)}>{describeTrigger(when, alerts)}</span>,
  },
  ...(host.state === 'none' ? [] : [runsOnColumn]),
  {
    id: 'last',
    label: 'Last run',
    width: 110,
    grow: true,
    priority: 1,
    highestFirst: true,
    sortBy: ({ last }) => last?.beganAt ?? null,
    cell: ({ last }) =>
      last === null ? (
        <Dash label="never" />
      ) : (
        <span title={last.detail}>
          <RelativeTime at={last.beganAt} suffix="ago" />
          {last.outcome === 'done' && last.detail !== '' && (
            <span className={typography.faint}>, {last.detail}</span>
          )}
        </span>
      ),
  },
  {
    id: 'next',
    label: 'Next run',
    width: 150,
    priority: 3,
    sortBy: ({ nextAt }) => nextAt,
    cell: (rule) => {
      const { on, when, nextAt, last } = rule
      if (on && last?.outcome === 'failed' && when.kind !== 'load') return <RunAgain rule={rule} />
      if (nextAt !== null) return <NextTime at={nextAt} rule={rule} />
      return on && when.kind !== 'schedule' && rule.problem?.code !== 'stackMissing' ? (
        NEXT_RUN_LABELS[when.kind]
      ) : (
        <Dash label="no time is set" />
      )
    },
  },
  {
    id: 'on',
    label: 'On',
    width: 64,
    hideable: false,
    cell: (rule) => <OnSwitch rule={rule} />,
  },
]

const formatNext = (at: string, { when }: RuleRow): string =>
  when.kind === 'schedule' ? `${formatRunTime(at, when.timeZone)} (${when.timeZone})` : formatRunTime(at)

function NextTime({ at, rule }: { readonly at: string; readonly rule: RuleRow }) {
  const now = useNow()
  return (
    <time dateTime={at} title={formatNext(at, rule)}>
      {formatTimeUntil(at, now)}
    </time>
  )
}

function RunAgain({ rule }: { readonly rule: RuleRow }) {
  const { id, nextAt } = rule
  const client = useClient()
  const blocked = useRoleBlock()
  return (
    <Button
      size="xs"
      variant="default"
      disabled={blocked !== null}
      title={blocked ?? (nextAt === null ? undefined : `Next run: ${formatNext(nextAt, rule)}`)}
      onClick={() => void client.automation.run({ id }).catch(notifyError)}
    >
      Run again
    </Button>
  )
}

function OnSwitch({ rule: { id, name, on, fromLabels } }: { readonly rule: RuleRow }) {
  const client = useClient()
  const blocked = useRoleBlock()
  return (
    <Switch
      className={classes.switch ?? ''}
      checked={on}
      disabled={fromLabels || blocked !== null}
      aria-label={`Run “${name}” automatically`}
      onChange={(event) => {
        client.automation.change({ id, to: { on: event.currentTarget.checked } }).catch(notifyError)
      }}
    />
  )
}
