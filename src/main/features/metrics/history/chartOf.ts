// Builds chart series from the history: the total first, then the breakdown, largest first.
import type { MetricsHistory } from '../../../../shared/model/metrics.ts'
import { rounded } from '../figures.ts'
import type { Past } from './historyBook.ts'
import type { LineKey, Measure, Subject } from './lines.ts'

type Series = MetricsHistory['cpu'][number]
type Row = ReadonlyArray<number | null>

/** More series would be unreadable. The total still includes all of them. */
const mostParts = 12

export type Charts = Pick<MetricsHistory, 'times' | 'cpu' | 'memory' | 'disk' | 'network' | 'byNode'>

/** Per-node series are named by node id. @param cores scales task CPU to a percentage of the whole node */
export function chartOf({ times, lines }: Past, subject: Subject, cores: number): Charts {
  const rows = (
    measure: Measure,
    isOurs: (key: LineKey) => boolean,
    factor = 1,
    nameOf = ({ name }: LineKey): string => name,
  ): Map<string, Row> => {
    const byName = new Map<string, Row>()
    for (const { key, values } of lines) {
      if (!isOurs(key)) continue
      const row = values[measure].map((value) => (Number.isNaN(value) ? null : rounded(value * factor)))
      const name = nameOf(key)
      const known = byName.get(name)
      // A task that moved has a series on each node, and a start-first update briefly runs it twice.
      byName.set(name, known ? added([known, row]) : row)
    }
    return byName
  }
  const isWhole = ({ kind }: LineKey): boolean => kind === (subject.kind === 'node' ? 'node' : 'service')
  const isPart = ({ kind }: LineKey): boolean => kind === (subject.kind === 'stack' ? 'service' : 'task')
  const whole = (measure: Measure, name = ''): Series[] => {
    const all = [...rows(measure, isWhole).values()]
    return all.length === 0 ? [] : [{ name, values: [...added(all)] }]
  }
  const parts = (measure: Measure, factor = 1, nameOf?: (key: LineKey) => string): Series[] =>
    [...rows(measure, isPart, factor, nameOf)]
      .filter(([, values]) => values.some((value) => value !== null))
      .sort(([, one], [, other]) => total(other) - total(one))
      .slice(0, mostParts)
      .map(([name, values]) => ({ name, values: [...values] }))
  const perNode = (measure: Measure): Series[] =>
    subject.kind === 'service' ? parts(measure, 1, ({ nodeId }) => nodeId) : []
  return {
    times: [...times],
    byNode: { cpu: perNode('cpu'), memory: perNode('memory') },
    cpu: [...whole('cpu'), ...parts('cpu', subject.kind === 'node' ? 1 / Math.max(1, cores) : 1)],
    memory: [...whole('memory'), ...parts('memory')],
    disk: subject.kind === 'node' ? whole('disk') : [],
    network: [...whole('networkIn', 'in'), ...whole('networkOut', 'out')],
  }
}

/** Sums point by point. A point is null only if it is null in all rows. */
const added = (rows: readonly Row[]): Row =>
  (rows[0] ?? []).map((_, at) => {
    const known = rows.flatMap((row) => row[at] ?? [])
    return known.length === 0 ? null : rounded(known.reduce((sum, value) => sum + value, 0))
  })

const total = (row: Row): number => row.reduce<number>((sum, value) => sum + (value ?? 0), 0)
