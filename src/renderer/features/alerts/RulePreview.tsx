// Shows how often the rule being edited would have fired in the current cluster.
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { AlertRule, RulePreview as Preview } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { rulePreviewQuery } from '#api/queries.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { LinePlot } from '#ui/chart/LinePlot.tsx'
import { formatPlural } from '#ui/format.ts'
import classes from './Alerts.module.css'

export interface RulePreviewProps {
  readonly connectionId: string
  readonly rule: AlertRule
}

const DEBOUNCE_MS = 300

export function RulePreview({ connectionId, rule }: RulePreviewProps) {
  const [debouncedRule] = useDebouncedValue(JSON.stringify(rule), DEBOUNCE_MS)
  const { data, error } = useQuery({
    ...rulePreviewQuery(useClient(), connectionId, debouncedRule),
    placeholderData: keepPreviousData,
  })
  const { when } = rule
  return (
    <div className={classes.preview} aria-live="polite">
      {data?.highest && when.kind === 'figure' && (
        <HistoryChart highest={data.highest} threshold={when.over} />
      )}
      {error !== null
        ? `The preview is unavailable: ${errorData(error).message}`
        : data === undefined
          ? 'Loading history…'
          : describePreview(data, when.kind)}
    </div>
  )
}

function describePreview({ day, week, basis, highest }: Preview, kind: AlertRule['when']['kind']): string {
  if (kind === 'figure' && highest === null)
    return 'No preview is available, because no metrics have been recorded yet.'
  const fired =
    week === 0
      ? 'In this cluster, the rule would not have fired in the last 7 days'
      : `In this cluster, the rule would have fired ${formatPlural(day, 'time')} in the last 24 hours and ${formatPlural(week, 'time')} in the last 7 days`
  return `${fired}, based on ${basis}.`
}

interface HistoryChartProps {
  readonly highest: NonNullable<Preview['highest']>
  readonly threshold: number
}

/**
 * Charts a week of metrics against the rule's threshold. The metrics are from the node or service that would
 * have triggered the most alerts.
 */
function HistoryChart({ highest: { name, times, percents }, threshold }: HistoryChartProps) {
  const lines = useMemo(() => [{ values: percents, color: 'chart-3' as const, dashed: false }], [percents])
  return (
    <figure className={classes.history}>
      <div className={classes.plot}>
        <LinePlot times={times} lines={lines} band={null} filled top={100} grid={GRID_PERCENTS} />
        <span className={classes.threshold} style={{ bottom: `${threshold}%` }}>
          <span data-below={threshold > 80 || undefined}>{threshold}%</span>
        </span>
      </div>
      <figcaption>
        <span>7 d ago</span>
        <b>{name}</b>
        <span>now</span>
      </figcaption>
    </figure>
  )
}
const GRID_PERCENTS = [100, 50]
