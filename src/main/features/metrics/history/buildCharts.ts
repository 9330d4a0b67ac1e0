// Builds chart series from the metrics history. Each chart starts with the total, followed by the individual
// tasks or services from largest to smallest.
import type { MetricsHistory } from '#shared/model/metrics.ts'
import { rounded } from '../nodeMetrics.ts'
import type { HistoryData } from './historyStore.ts'
import type { SeriesKey, Measure, Subject } from './series.ts'

type Series = MetricsHistory['cpu'][number]
type Row = ReadonlyArray<number | null>

/** Limits the lines in a chart to keep it readable. The total still includes the omitted series. */
const MAX_BREAKDOWN_SERIES = 12

export type Charts = Pick<MetricsHistory, 'times' | 'cpu' | 'memory' | 'disk' | 'network' | 'byNode'>

/**
 * The series in `byNode` use the node ID as their name.
 * @param cores the node's core count, used to convert task CPU usage to a percentage of the whole node
 */
export function buildCharts({ times, lines }: HistoryData, subject: Subject, cores: number): Charts {
  const rows = (
    measure: Measure,
    matches: (key: SeriesKey) => boolean,
    factor = 1,
    nameOf = ({ name }: SeriesKey): string => name,
  ): Map<string, Row> => {
    const byName = new Map<string, Row>()
    for (const { key, values } of lines) {
      if (!matches(key)) continue
      const row = values[measure].map((value) => (Number.isNaN(value) ? null : rounded(value * factor)))
      const name = nameOf(key)
      const known = byName.get(name)
      // A task that moved between nodes has one series per node, all with the same name. Sum them, because
      // both containers run at once during a start-first update.
      byName.set(name, known ? sumRows([known, row]) : row)
    }
    return byName
  }
  const isTotal = ({ kind }: SeriesKey): boolean => kind === (subject.kind === 'node' ? 'node' : 'service')
  const isPart = ({ kind }: SeriesKey): boolean =>
    kind === (subject.kind === 'stack' || subject.kind === 'cluster' ? 'service' : 'task')
  const totalSeries = (measure: Measure, name = ''): Series[] => {
    const all = [...rows(measure, isTotal).values()]
    return all.length === 0 ? [] : [{ name, values: [...sumRows(all)] }]
  }
  // Among many services, the cause of a short peak can have a low total.
  const rank = subject.kind === 'cluster' ? peak : total
  const breakdown = (measure: Measure, factor = 1, nameOf?: (key: SeriesKey) => string): Series[] =>
    [...rows(measure, isPart, factor, nameOf)]
      .filter(([, values]) => values.some((value) => value !== null))
      .sort(([, one], [, other]) => rank(other) - rank(one))
      .slice(0, MAX_BREAKDOWN_SERIES)
      .map(([name, values]) => ({ name, values: [...values] }))
  const perNode = (measure: Measure): Series[] =>
    subject.kind === 'service' ? breakdown(measure, 1, ({ nodeId }) => nodeId) : []
  return {
    times: [...times],
    byNode: { cpu: perNode('cpu'), memory: perNode('memory') },
    cpu: [...totalSeries('cpu'), ...breakdown('cpu', subject.kind === 'node' ? 1 / Math.max(1, cores) : 1)],
    memory: [...totalSeries('memory'), ...breakdown('memory')],
    disk: subject.kind === 'node' ? totalSeries('disk') : [],
    network: [...totalSeries('networkIn', 'in'), ...totalSeries('networkOut', 'out')],
  }
}

/** Sums point by point. A point is null only if it is null in all rows. */
const sumRows = (rows: readonly Row[]): Row =>
  (rows[0] ?? []).map((_, index) => {
    const known = rows.flatMap((row) => row[index] ?? [])
    return known.length === 0 ? null : rounded(known.reduce((sum, value) => sum + value, 0))
  })

const peak = (row: Row): number => Math.max(...row.map((value) => value ?? 0))
const total = (row: Row): number => row.reduce<number>((sum, value) => sum + (value ?? 0), 0)
