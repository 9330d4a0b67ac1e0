// Shows how often the rule being edited would have fired in the current cluster.
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { AlertRule, RulePreview as Preview } from '../../../shared/model/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { rulePreviewQuery } from '../../api/queries.ts'
import { errorData } from '../../api/followStream.ts'
import { LinePlot } from '../../ui/chart/LinePlot.tsx'
import { formatPlural } from '../../ui/format.ts'
import classes from './Alerts.module.css'

export interface RulePreviewProps {
  readonly connectionId: string
  readonly rule: AlertRule
}

const typingMs = 300

export function RulePreview({ connectionId, rule }: RulePreviewProps) {
  const [asked] = useDebouncedValue(JSON.stringify(rule), typingMs)
  const { data, error } = useQuery({
    ...rulePreviewQuery(useClient(), connectionId, asked),
    placeholderData: keepPreviousData,
  })
  const { when } = rule
  return (
    <div className={classes.preview} aria-live="polite">
      {data?.highest && when.kind === 'figure' && <Past highest={data.highest} over={when.over} />}
      {error !== null
        ? `The preview is unavailable: ${errorData(error).message}`
        : data === undefined
          ? 'Loading history…'
          : previewInWords(data, when.kind)}
    </div>
  )
}

function previewInWords({ day, week, basis, highest }: Preview, kind: AlertRule['when']['kind']): string {
  if (kind === 'figure' && highest === null) return 'No metrics have been recorded yet for a preview.'
  const fired =
    week === 0
      ? 'Would not have fired in this cluster in the last 7 days'
      : `Would have fired in this cluster ${formatPlural(day, 'time')} in 24 h and ${formatPlural(week, 'time')} in 7 d`
  return `${fired}, based on ${basis}.`
}

interface PastProps {
  readonly highest: NonNullable<Preview['highest']>
  readonly over: number
}

/** Charts the last week of the node or service that would have fired most often, with the rule's threshold. */
function Past({ highest: { name, times, percents }, over }: PastProps) {
  const lines = useMemo(() => [{ values: percents, colour: 'chart-3' as const, dashed: false }], [percents])
  return (
    <figure className={classes.history}>
      <div className={classes.plot}>
        <LinePlot times={times} lines={lines} band={null} filled top={100} grid={hundred} />
        <span className={classes.threshold} style={{ bottom: `${over}%` }}>
          <span data-below={over > 80 || undefined}>{over}%</span>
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
const hundred = [100, 50]
