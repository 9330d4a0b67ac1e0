// Builds chart data from the history of a node, service or stack. MetricsPane renders it.
import { byName } from '#shared/text/naturalSort.ts'
import type { MetricsHistory, MetricsSubject } from '#shared/model/metrics.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { highestOf, roundBytesAxisMax, roundAxisMax } from '#ui/chart/chartScale.ts'
import type { Values } from '#ui/chart/LinePlot.tsx'
import type { ChartLine, TimeChartProps } from '#ui/chart/TimeChart.tsx'
import { formatBytes } from '#ui/format.ts'
import type { Role } from '../../theme/colorRoles.ts'
import { stripCommonPrefix } from '#ui/shortHostnames.ts'
import { explainTaskState } from '#ui/status/explainTaskState.ts'
import { formatLoad, formatPercent } from './formatMetrics.ts'

export interface ChartView extends Pick<
  TimeChartProps,
  'lines' | 'band' | 'filled' | 'top' | 'scale' | 'bounds' | 'dots'
> {
  readonly id: 'cpu' | 'memory' | 'disk' | 'network' | 'restarts'
  readonly title: string
  readonly note: string
  readonly format: (value: number) => string
  /** The series that make up the total, largest first. */
  readonly breakdown: readonly Series[]
  /** The sum of all series. Null for charts without a total, such as the network chart. */
  readonly total: Values | null
  /** The highest value that the total can reach, such as the node's memory size. */
  readonly capacity: number | null
  /** The number of unexpected task exits. */
  readonly failed: number
}

export interface ChartsInput {
  readonly history: MetricsHistory
  readonly kind: MetricsSubject['kind']
  /** Shows a single line for the total instead of a line per task or service. */
  readonly isSum: boolean
  /** If true, a service's chart shows one series per node instead of one per task. */
  readonly isByNode?: boolean
  /** A node's memory and disk size in bytes. Null if unknown. */
  readonly memoryTotal: number | null
  readonly diskTotal: number | null
}

/** Reduces the history to the CPU and memory series with the given name. Limits and markers are unchanged. */
export function filterToSeries(history: MetricsHistory, name: string): MetricsHistory {
  const pick = <Line extends { readonly name: string }>(lines: readonly Line[]): Line[] =>
    lines.filter((line) => line.name === name)
  return { ...history, cpu: pick(history.cpu), memory: pick(history.memory), disk: [], network: [] }
}

/**
 * The maximum number of lines per chart. If there are more series, the smallest ones are combined into a
 * shaded band. The band spans their lowest and highest values.
 */
const MAX_LINES = 6

export function chartViews(input: ChartsInput): readonly ChartView[] {
  const { history, kind, isSum, isByNode = false } = input
  const { cpuLimit, cpuReserved, memoryLimit, memoryReserved } = history.bounds
  const grouping = isByNode ? 'per node' : kind === 'stack' || kind === 'cluster' ? 'per service' : 'per task'
  const note = isSum ? 'total' : grouping
  // Limits and reservations apply to each task, so they are drawn only if the chart has a line per task.
  const withBounds = kind === 'service' && !isSum && !isByNode
  const cores = (value: number): string => `${formatLoad(value)} cores`
  const lines = (metric: 'cpu' | 'memory') =>
    isByNode
      ? [...history[metric].filter(({ name }) => name === ''), ...history.byNode[metric]]
      : history[metric]
  const withShortNames = (chartSeries: ChartSeries): ChartSeries => {
    if (!isByNode && kind !== 'cluster') return chartSeries
    const short = stripCommonPrefix(chartSeries.lines.map(({ name }) => ({ id: name, hostname: name })))
    return {
      ...chartSeries,
      lines: chartSeries.lines.map((line) => ({ ...line, short: short.get(line.name) ?? line.name })),
    }
  }
  const cpu = withShortNames(linesOf(lines('cpu'), isSum, 'chart-1', kind === 'service'))
  const memory = withShortNames(linesOf(lines('memory'), isSum, 'chart-2', kind === 'service'))
  return [
    kind === 'node'
      ? buildChartView({
          id: 'cpu',
          title: 'CPU',
          note: isSum ? 'all cores' : 'each task’s share of all cores',
          ...cpu,
          format: formatPercent,
          capacity: isSum ? 100 : null,
        })
      : buildChartView({
          id: 'cpu',
          title: 'CPU',
          note: `cores ${note}`,
          ...cpu,
          format: cores,
          // Omit the unit from the axis labels, because the chart's note already shows it.
          scaleText: (value) => String(Number((value / 100).toPrecision(3))),
          round: (highest) => roundAxisMax(highest / 100) * 100,
          bounds: withBounds ? boundsOf(cpuLimit, cpuReserved, cores) : [],
        }),
    buildChartView({
      id: 'memory',
      title: 'Memory',
      note: `excluding file cache, ${note}`,
      ...memory,
      format: formatBytes,
      round: roundBytesAxisMax,
      capacity: isSum ? input.memoryTotal : null,
      bounds: withBounds ? boundsOf(memoryLimit, memoryReserved, formatBytes) : [],
    }),
    ...(kind === 'node'
      ? [
          buildChartView({
            id: 'disk' as const,
            title: 'Disk',
            note: 'used on Docker’s data disk',
            ...linesOf(history.disk, true, 'chart-3'),
            format: formatBytes,
            round: roundBytesAxisMax,
            capacity: input.diskTotal,
          }),
        ]
      : []),
    buildChartView({
      id: 'network',
      title: 'Network',
      note: 'received and sent',
      lines: history.network.map((series, index) => {
        const name = series.name === 'in' ? 'received' : 'sent'
        const color = index === 0 ? 'chart-3' : 'chart-4'
        return { name, short: name, values: series.values, color, dashed: index > 0 }
      }),
      band: null,
      breakdown: [],
      total: null,
      format: (value) => `${formatBytes(value)}/s`,
      round: roundBytesAxisMax,
    }),
  ]
}

interface ChartSeries extends Pick<ChartView, 'lines' | 'band' | 'breakdown' | 'total'> {}

interface ViewInput extends ChartSeries, Pick<ChartView, 'id' | 'title' | 'note' | 'format'> {
  /** Computes the maximum of the y-axis by rounding up the highest data value. */
  readonly round?: (highest: number) => number
  readonly scaleText?: (value: number) => string
  readonly capacity?: number | null
  readonly bounds?: ChartView['bounds']
}

function buildChartView({
  round = roundAxisMax,
  scaleText,
  capacity = null,
  bounds = [],
  ...chartSeries
}: ViewInput): ChartView {
  const highest = highestOf([
    ...chartSeries.lines.map((line) => line.values),
    chartSeries.band?.highest ?? [],
  ])
  const bound = Math.max(0, ...bounds.map(({ value }) => value))
  // If the chart has a limit line, leave space above it for the label.
  const end = capacity ?? (bound >= highest && bound > 0 ? bound : round(highest))
  const top = bounds.length > 0 ? end * 1.12 : end
  const scale = [end, end / 2].map((value) => ({ value, text: (scaleText ?? chartSeries.format)(value) }))
  return {
    ...chartSeries,
    capacity,
    bounds,
    dots: [],
    top,
    scale,
    filled: chartSeries.lines.length === 1,
    failed: 0,
  }
}

function boundsOf(
  limit: number | null,
  reserved: number | null,
  format: (value: number) => string,
): ChartView['bounds'] {
  return [
    ...(limit === null ? [] : [{ kind: 'limit' as const, value: limit, text: `Limit ${format(limit)}` }]),
    ...(reserved === null
      ? []
      : [{ kind: 'reservation' as const, value: reserved, text: `Reserved ${format(reserved)}` }]),
  ]
}

type Series = MetricsHistory['cpu'][number]

function linesOf(all: readonly Series[], isSum: boolean, color: Role, bySlot = false): ChartSeries {
  const breakdown = all.filter((series) => series.name !== '')
  const total = all.find((series) => series.name === '')?.values ?? null
  if (isSum || breakdown.length === 0) {
    const totalLine = total === null ? [] : [{ name: '', short: '', values: total, color, dashed: false }]
    return { lines: totalLine, band: null, breakdown, total }
  }
  const allLines = breakdown
    .toSorted((a, b) => byName(a.name, b.name))
    .map((series, index): ChartLine => ({
      ...getLineStyle(series.name, index, bySlot),
      name: series.name,
      values: series.values,
    }))
  if (allLines.length <= MAX_LINES) return { lines: allLines, band: null, breakdown, total }
  // `breakdown` is sorted by size, largest first.
  const biggest = new Set(breakdown.slice(0, MAX_LINES - 1).map((series) => series.name))
  const rest = allLines.filter((line) => !biggest.has(line.name)).map((line) => line.values)
  return {
    lines: allLines.filter((line) => biggest.has(line.name)),
    band: { lowest: combineSeries(rest, Math.min), highest: combineSeries(rest, Math.max) },
    breakdown,
    total,
  }
}

const lineColors = ['chart-1', 'chart-2', 'chart-3', 'chart-4', 'chart-5', 'chart-6'] as const

/**
 * Picks a line's label and color. If `bySlot` is set, both come from the task's replica number, such as the 3
 * in `api.3`. Otherwise, the color comes from `index`.
 */
function getLineStyle(
  name: string,
  index: number,
  bySlot: boolean,
): Pick<ChartLine, 'short' | 'color' | 'dashed'> {
  const slot = bySlot ? /\.(\d+)$/.exec(name)?.[1] : undefined
  const position = slot === undefined ? index : Number(slot) - 1
  return {
    short: slot === undefined ? name.slice(name.indexOf('_') + 1) : `.${slot}`,
    color: lineColors[position % lineColors.length] ?? 'chart-1',
    dashed: position >= lineColors.length,
  }
}

/** Merges several series into one by applying `fold` at each point in time. Null values are skipped. */
function combineSeries(all: readonly Values[], fold: (a: number, b: number) => number): Values {
  return (all[0] ?? []).map((_, index) =>
    all.reduce<number | null>((result, values) => {
      const value = values[index] ?? null
      return value === null ? result : result === null ? value : fold(result, value)
    }, null),
  )
}

/** The part of a history between two times. */
export function historyBetween(history: MetricsHistory, from: number, to: number): MetricsHistory {
  const start = history.times.findIndex((at) => at >= from)
  const end = history.times.findLastIndex((at) => at <= to) + 1
  if (start === -1 || end <= start) return history
  const sliceSeries = (all: readonly Series[]): Series[] =>
    all.map((series) => ({ ...series, values: series.values.slice(start, end) }))
  const { before, list } = history.exits
  return {
    ...history,
    exits: {
      before: list.findLast((exit) => exit.at < from)?.number ?? before,
      list: list.filter((exit) => exit.at >= from && exit.at <= to),
    },
    times: history.times.slice(start, end),
    cpu: sliceSeries(history.cpu),
    memory: sliceSeries(history.memory),
    disk: sliceSeries(history.disk),
    network: sliceSeries(history.network),
    byNode: { cpu: sliceSeries(history.byNode.cpu), memory: sliceSeries(history.byNode.memory) },
  }
}

const MAX_REPLICA_ROWS = 8

/**
 * Plots task exits with one row per replica. If there are too many replicas, the chart shows the replicas
 * that failed most often.
 * @param exits the failures that Swarmdeck has recorded
 * @param tasks Swarm's task history. It provides the exits that are missing from `exits`: normal task
 * replacements, and failures that Swarmdeck has not recorded yet.
 */
export function restartsView(
  exits: MetricsHistory['exits'],
  tasks: readonly Task[],
  from: number,
): ChartView {
  const recorded = new Set(exits.list.map((exit) => exit.taskId))
  const unrecordedExits = tasks
    .filter(
      ({ id, phase, since }) =>
        (phase === 'failed' || phase === 'ended') && Date.parse(since) >= from && !recorded.has(id),
    )
    .map((task) => ({
      at: Date.parse(task.since),
      name: task.name,
      why: task.phase === 'failed' ? (explainTaskState(task) ?? 'failed') : 'replaced',
      isBad: task.phase === 'failed',
    }))
  const allExits = [...exits.list.map((exit) => ({ ...exit, isBad: true })), ...unrecordedExits]
  const countFailures = (name: string): number =>
    allExits.filter((exit) => exit.isBad && exit.name === name).length
  const names = [...new Set([...tasks, ...exits.list].map(({ name }) => name))]
    .toSorted((a, b) => countFailures(b) - countFailures(a) || byName(a, b))
    .slice(0, MAX_REPLICA_ROWS)
    .toSorted(byName)
  // The first replica goes in the top row.
  const rowOf = (name: string): number => names.length - names.indexOf(name) - 0.5
  return {
    id: 'restarts',
    title: 'Restarts',
    note: 'hollow marks are replaced tasks; red marks are failures',
    lines: [],
    band: null,
    breakdown: [],
    total: null,
    filled: false,
    bounds: [],
    capacity: null,
    format: String,
    top: Math.max(1, names.length),
    scale: names.map((name) => ({ value: rowOf(name), text: name.slice(name.indexOf('.')) })),
    dots: allExits
      .filter(({ name }) => names.includes(name))
      .map(({ at, name, why, isBad }) => ({ at, value: rowOf(name), text: `${name}: ${why}`, isBad })),
    failed:
      (exits.list.at(-1)?.number ?? exits.before) -
      exits.before +
      unrecordedExits.filter(({ isBad }) => isBad).length,
  }
}

/** Shortens the description of a change for use as a chart label. An image name is reduced to its tag. */
export function markLabel(text: string): string {
  const tag = /:([\w][\w.-]*)(?:@\S+)?$/.exec(text)?.[1]
  return tag ?? text.replace(/ replicas?$/, '')
}
