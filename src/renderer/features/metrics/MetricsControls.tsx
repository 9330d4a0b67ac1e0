// Controls that select the time range of the charts, and whether they show a total or separate lines. The
// selection is stored in the URL.
import { SegmentedControl } from '@mantine/core'
import { useSearchParams } from 'react-router'
import { metricsRange, type MetricsRange, type MetricsSubject } from '#shared/model/metrics.ts'
import classes from './MetricsPane.module.css'
import { useHasServers } from '#api/clusterHooks.ts'

const rangeLabels: Readonly<Record<MetricsRange, string>> = {
  '15m': '15 min',
  '1h': '1 h',
  '24h': '24 h',
  '7d': '7 d',
  '30d': '30 d',
  '1y': '1 year',
}
const rangesOf = (kind: MetricsSubject['kind']) =>
  metricsRange.options.filter((range) => kind === 'node' || range !== '1y')

export function useMetricsRange(
  kind: MetricsSubject['kind'],
): readonly [MetricsRange, (range: string) => void] {
  const [search, setSearch] = useSearch()
  const selected = rangesOf(kind).find((range) => range === search.get('range')) ?? '1h'
  return [selected, (range) => setSearch('range', range)]
}

export type MetricsLines = 'each' | 'sum' | 'node'

/** By default, a node's charts show a single total. The charts of a service or stack show separate lines. */
export function useMetricsLines(
  kind: MetricsSubject['kind'],
): readonly [MetricsLines, (lines: string) => void] {
  const [search, setSearch] = useSearch()
  const hasServers = useHasServers()
  const lines = search.get('lines') ?? (kind === 'node' && hasServers ? 'sum' : 'each')
  const isByNode = lines === 'node' && kind === 'service'
  return [isByNode ? 'node' : lines === 'sum' ? 'sum' : 'each', (next) => setSearch('lines', next)]
}

function useSearch(): readonly [URLSearchParams, (name: string, value: string) => void] {
  const [search, setSearch] = useSearchParams()
  const set = (name: string, value: string): void =>
    setSearch(
      (previous) => {
        const next = new URLSearchParams(previous)
        next.set(name, value)
        return next
      },
      { replace: true },
    )
  return [search, set]
}

const totalLabels = { node: 'Whole node', service: 'Sum', stack: 'Sum', cluster: 'Sum' } as const
const breakdownLabels = {
  node: 'Each task',
  service: 'Each task',
  stack: 'Each service',
  cluster: 'Each service',
} as const

export interface MetricsControlsProps {
  readonly kind: MetricsSubject['kind']
  /**
   * Hides the control that switches between one total line and separate lines. The charts of a single task do
   * not need that control.
   */
  readonly isOneLine?: boolean
}

export function MetricsControls({ kind, isOneLine = false }: MetricsControlsProps) {
  const [range, setRange] = useMetricsRange(kind)
  const [selectedLines, setLines] = useMetricsLines(kind)
  const lines = [
    { value: 'each', label: breakdownLabels[kind] },
    { value: 'sum', label: totalLabels[kind] },
    ...(kind === 'service' ? [{ value: 'node', label: 'By node' }] : []),
  ]
  return (
    <div className={classes.choices}>
      {!isOneLine && range !== '1y' && (
        <SegmentedControl
          aria-label="Lines"
          data={kind === 'node' ? lines.toReversed() : lines}
          value={selectedLines}
          onChange={setLines}
        />
      )}
      <SegmentedControl
        aria-label="Time range"
        data={rangesOf(kind).map((value) => ({ value, label: rangeLabels[value] }))}
        value={range}
        onChange={setRange}
      />
    </div>
  )
}
