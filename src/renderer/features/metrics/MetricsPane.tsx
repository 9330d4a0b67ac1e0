// The Metrics tab of a node, service or stack: CPU, memory, disk and network over time, with a shared crosshair.
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { Fragment, useCallback, useMemo, useState, type ReactNode } from 'react'
import type { MetricsHistory, MetricsSubject } from '#shared/model/metrics.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { metricsQuery } from '#api/queries.ts'
import { useBackgroundJobOwner } from '#api/useBackgroundJobOwner.ts'
import { role } from '../../theme/colorRoles.ts'
import { findGaps, nearestIndex, getSeriesStats } from '#ui/chart/chartScale.ts'
import { TimeChart, type ChartCursor, type ChartDot, type ChartLine } from '#ui/chart/TimeChart.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import typography from '#ui/typography.module.css'
import { axisTicks, formatSpanTime } from '../logs/logTime.ts'
import { explainMissingNodeMetrics } from './formatMetrics.ts'
import {
  chartViews,
  historyBetween,
  markLabel,
  filterToSeries,
  restartsView,
  type ChartView,
} from './metricsCharts.ts'
import { useMetricsLines, useMetricsRange } from './MetricsControls.tsx'
import classes from './MetricsPane.module.css'

export interface MetricsPaneProps {
  readonly subject: MetricsSubject
  /** The name of the node, service or stack. */
  readonly name: string
  /** The node's total memory in bytes. */
  readonly memoryTotal?: number
  /** Shows only the series with this name, such as one task of a service. */
  readonly line?: string
  /** All of a service's tasks, including stopped tasks. */
  readonly tasks?: readonly Task[] | null
  /** Shown next to a node's disk chart. */
  readonly diskDetails?: ReactNode
}

export function MetricsPane(props: MetricsPaneProps) {
  const { subject, name, line, diskDetails } = props
  const client = useClient()
  const [range] = useMetricsRange(subject.kind)
  const history = useQuery({
    ...metricsQuery(client, useConnectionId(), subject, range),
    placeholderData: keepPreviousData,
  })
  const metrics = useMetrics()
  const visibleHistory = useMemo(
    () =>
      history.data === undefined || line === undefined ? history.data : filterToSeries(history.data, line),
    [history.data, line],
  )
  const details = diskDetails && <div className={classes.details}>{diskDetails}</div>
  if (visibleHistory === undefined) {
    if (history.error === null) return <LoadingRows label={`Loading metrics for ${name}`} />
    return (
      <>
        {' '}
        <LoadError
          error={history.error}
          errorTitle={`Could not load the metrics for ${name}.`}
          onRetry={() => void history.refetch()}
        />
        {details}
      </>
    )
  }
  // Tasks that exit within a second produce no metrics, but their exits should still be charted.
  if (!hasValues(visibleHistory) && visibleHistory.exits.list.length === 0) {
    return (
      <>
        <EmptyState title="Nothing recorded yet">
          {subject.kind === 'node' && metrics.missing.has(subject.id)
            ? explainMissingNodeMetrics(subject.id, metrics)
            : 'Swarmdeck records metrics while it is running. The first values appear within 30 seconds.'}
        </EmptyState>
        {details}
      </>
    )
  }
  // Changing `key` remounts the charts, which resets the zoom when the range changes.
  return <Charts key={range} {...props} history={visibleHistory} diskDetails={details} />
}

const hasValues = ({ cpu, memory, disk, network }: MetricsHistory): boolean =>
  [...cpu, ...memory, ...disk, ...network].some(({ values }) => values.some((value) => value !== null))

const none: readonly never[] = []

interface TimeSpan {
  readonly from: number
  readonly to: number
}

function Charts({
  subject,
  name,
  history,
  memoryTotal,
  line,
  tasks = null,
  diskDetails,
}: MetricsPaneProps & { readonly history: MetricsHistory }) {
  const [cursor, setCursor] = useState<ChartCursor | null>(null)
  const backgroundOwner = useBackgroundJobOwner()
  const [zooms, setZooms] = useState<readonly TimeSpan[]>([])
  const [lines] = useMetricsLines(subject.kind)
  // Swarmdeck does not record per-task metrics for large swarms.
  const hasBreakdown = [...history.cpu, ...history.memory].some((series) => series.name !== '')
  const isSum = (lines === 'sum' || !hasBreakdown) && line === undefined
  const isByNode = lines === 'node' && hasBreakdown && line === undefined
  const nodes = useClusterSelect((state) => state.nodesById)
  const nodeOfTask = useMemo(
    () =>
      new Map(
        (tasks ?? [])
          .filter((task) => task.phase === 'running')
          .map((task) => [task.name, nodes.get(task.nodeId ?? '')?.hostname ?? '']),
      ),
    [tasks, nodes],
  )
  const diskTotal = useMetrics().nodes.get(subject.id)?.diskTotal ?? null
  const span = zooms.at(-1)
  const visibleHistory = useMemo(
    () => (span === undefined ? history : historyBetween(history, span.from, span.to)),
    [history, span],
  )
  const { times } = visibleHistory
  const isDaily = (history.times[1] ?? 0) - (history.times[0] ?? 0) >= DAY_MS
  const formatPoint = isDaily ? formatUtcDay : formatChartTime
  const charts = useMemo(
    () => [
      ...chartViews({
        history: visibleHistory,
        kind: subject.kind,
        isSum,
        isByNode,
        memoryTotal: memoryTotal ?? null,
        diskTotal,
        // Network traffic is recorded per service, not per task.
      }).filter(({ id }) => line === undefined || id !== 'network'),
      ...(tasks === null ? [] : [restartsView(visibleHistory.exits, tasks, visibleHistory.times[0] ?? 0)]),
    ],
    [visibleHistory, subject.kind, isSum, isByNode, memoryTotal, diskTotal, line, tasks],
  )
  const first = times[0] ?? 0
  const last = times.at(-1) ?? 0
  const gaps = useMemo(() => {
    const all = [
      ...visibleHistory.cpu,
      ...visibleHistory.memory,
      ...visibleHistory.disk,
      ...visibleHistory.network,
    ]
    return findGaps(
      times,
      all.map((series) => series.values),
    ).map((gap) => ({
      ...gap,
      text: `not recorded from ${formatPoint(gap.from, last)} to ${formatPoint(gap.to, last)}`,
    }))
  }, [visibleHistory, times, last, formatPoint])
  const connectionId = useConnectionId()
  const service = useClusterSelect((state) =>
    subject.kind === 'service' ? (state.servicesById.get(subject.id)?.name ?? null) : null,
  )
  const getChangeUrl = useCallback(
    (at: number) =>
      service === null
        ? address.activityAt(connectionId, name, at)
        : address.serviceHistory(connectionId, service, at),
    [connectionId, service, name],
  )
  const marks = useMemo(
    () =>
      visibleHistory.marks.map(({ at, text }) => ({
        at,
        label: markLabel(text),
        text: `${formatChartTime(at, last)} ${text}`,
        to: getChangeUrl(at),
      })),
    [visibleHistory.marks, last, getChangeUrl],
  )
  const cursorAt = cursor === null ? null : cursor.at
  const hasSeconds = (times[1] ?? 0) - first < 60_000
  const readingTime = (at: number): string => (hasSeconds ? formatSpanTime(at, last) : formatPoint(at, last))
  const ticks = useMemo(() => axisTicks(first, last, 5), [first, last])
  return (
    <div className={classes.pane}>
      <div className={classes.charts}>
        {charts.map((chart, index) => (
          <Fragment key={chart.id}>
            {' '}
            <section className={classes.chart} aria-label={chart.title}>
              <header className={classes.head}>
                <h2>{chart.title}</h2>
                <span className={classes.note}>
                  {isDaily && 'daily peak, '}
                  {chart.note}
                  {chart.band !== null && '; gray: all others'}
                </span>
                <span className={classes.now}>{formatLatestValues(chart)}</span>
              </header>
              <TimeChart
                label={`${chart.title} of ${name}`}
                times={times}
                {...chart}
                ticks={ticks}
                marks={marks}
                // All charts have the same markers, so only the first chart's markers are keyboard-focusable.
                hasMarkStops={index === 0}
                // Gaps mark periods without metrics, such as while Swarmdeck was closed. The restarts chart
                // needs none, because Swarm records recent restarts even then.
                gaps={chart.id === 'restarts' ? none : gaps}
                cursor={cursor}
                onCursor={setCursor}
                onZoom={(from, to) => setZooms((previous) => [...previous, { from, to }])}
                onBack={() => setZooms((previous) => previous.slice(0, -1))}
                timeText={readingTime}
                valuesText={(index) => formatValuesAt(chart, index)}
                box={
                  cursorAt !== null && (
                    <Values
                      chart={chart}
                      index={nearestIndex(times, cursorAt)}
                      time={readingTime(cursorAt)}
                      events={chart.dots.filter((dot) => Math.abs(dot.at - cursorAt) < (last - first) / 60)}
                      nodeOfTask={nodeOfTask}
                    />
                  )
                }
              />
              <Summary chart={chart} gaps={gaps} marks={marks} />
            </section>
            {chart.id === 'disk' && diskDetails}
          </Fragment>
        ))}
      </div>
      <p className={classes.kept}>
        {span === undefined ? (
          `Metrics are recorded while Swarmdeck is running${backgroundOwner === null ? '' : `. They are currently recorded by ${backgroundOwner} on this computer`}.`
        ) : (
          <>
            {formatPoint(first, last)} to {formatPoint(last, last)}{' '}
            <button type="button" className={classes.back} onClick={() => setZooms([])}>
              Show all
            </button>
          </>
        )}
        {isSum &&
          !isDaily &&
          lines !== 'sum' &&
          hasValues(history) &&
          ' Only the total for all tasks is recorded for this period. Large swarms have no per-task history.'}
      </p>
    </div>
  )
}

const formatChartTime = (at: number, reference: number): string =>
  formatSpanTime(at, reference).replace(/:\d\d$/, '')

const utcDay = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeZone: 'UTC' })
const formatUtcDay = (at: number): string => utcDay.format(at)

/** The newest values, as in `2.4 cores total` or `25 GiB of 32 GiB`. */
function formatLatestValues(chart: ChartView): string {
  if (chart.id === 'restarts') return `${chart.failed} failed`
  const total = chart.total?.at(-1) ?? null
  if (chart.total !== null) {
    if (total === null) return ''
    if (chart.lines.length > 1) return `${chart.format(total)} total`
    if (chart.capacity !== null && chart.id !== 'cpu')
      return `${chart.format(total)} of ${chart.format(chart.capacity)}`
    return chart.format(total)
  }
  return chart.lines
    .flatMap(({ name, values }) => {
      const value = values.at(-1) ?? null
      return value === null ? [] : `${name} ${chart.format(value)}`
    })
    .join(', ')
}

function formatValuesAt(chart: ChartView, index: number): string {
  if (chart.id === 'restarts') return formatLatestValues(chart)
  const labels = chart.lines.flatMap((line) => {
    const value = line.values[index] ?? null
    return value === null ? [] : `${line.name} ${chart.format(value)}`.trim()
  })
  return labels.length === 0 ? 'not recorded' : labels.join(', ')
}

interface ValuesProps {
  readonly chart: ChartView
  readonly index: number
  readonly time: string
  /** Events near the cursor. */
  readonly events: readonly ChartDot[]
  readonly nodeOfTask: ReadonlyMap<string, string>
}

const MAX_BREAKDOWN_ROWS = 5

/**
 * Lists the values at the crosshair, highest first. If the chart shows a total, the largest contributors
 * are listed too.
 */
function Values({ chart, index, time, events, nodeOfTask }: ValuesProps) {
  const valuesAtCursor = <Line extends { readonly values: ChartLine['values'] }>(lines: readonly Line[]) =>
    lines
      .flatMap((line) => {
        const value = line.values[index] ?? null
        return value === null ? [] : { line, value }
      })
      .toSorted((a, b) => b.value - a.value)
  const rows = valuesAtCursor(chart.lines)
  const isTotal = chart.lines.length === 1 && chart.lines[0]?.name === ''
  const breakdown = isTotal ? valuesAtCursor(chart.breakdown).slice(0, MAX_BREAKDOWN_ROWS) : []
  return (
    <>
      <div>
        <b className={classes.time}>{time}</b>{' '}
        {rows.length === 0 && chart.id !== 'restarts' && 'not recorded'}
      </div>
      <div className={classes.values}>
        {events.map(({ at, text }) => (
          <div key={`${at} ${text}`}>{text}</div>
        ))}
        {rows.map(({ line, value }) => (
          <div key={line.name} className={classes.value}>
            <Mark line={line} />
            {line.name !== '' && <b>{line.name}</b>}
            <span className={typography.faint}>{nodeOfTask.get(line.name)}</span>
            <span className={classes.amount}>{chart.format(value)}</span>
          </div>
        ))}
        {breakdown.map(({ line, value }) => (
          <div key={line.name} className={classes.value} data-part>
            {line.name}
            <span className={classes.amount}>{chart.format(value)}</span>
          </div>
        ))}
      </div>
    </>
  )
}

const Mark = ({ line }: { readonly line: ChartLine }) => (
  <svg width="12" height="12" viewBox="0 0 12 12" aria-hidden="true">
    <path d={hexagonPath(6, 6, 5)} fill={role(line.color)} />
  </svg>
)

interface SummaryProps {
  readonly chart: ChartView
  readonly gaps: readonly { readonly from: number; readonly text: string }[]
  readonly marks: readonly { readonly at: number; readonly text: string }[]
}

/** A text version of the chart, for screen readers. */
function Summary({ chart, gaps, marks }: SummaryProps) {
  const format = (value: number | null = null) => (value === null ? 'not recorded' : chart.format(value))
  return (
    <div className={typography.visuallyHidden}>
      <SimpleTable
        caption={chart.title}
        rows={chart.lines.map(({ name, values }) => ({ name, spread: getSeriesStats(values) }))}
        rowId={({ name }) => name}
        columns={[
          { label: 'Line', isRowHeader: true, render: ({ name }) => name || chart.title },
          { label: 'Latest', render: ({ spread }) => format(spread?.last) },
          { label: 'Lowest', render: ({ spread }) => format(spread?.lowest) },
          { label: 'Average', render: ({ spread }) => format(spread?.mean) },
          { label: 'Highest', render: ({ spread }) => format(spread?.highest) },
        ]}
      />
      <ul>
        {[...chart.bounds, ...chart.dots, ...gaps, ...marks].map(({ text }, index) => (
          <li key={`${index} ${text}`}>{text}</li>
        ))}
      </ul>
    </div>
  )
}
