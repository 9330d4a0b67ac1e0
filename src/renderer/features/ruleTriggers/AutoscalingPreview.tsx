// Charts a service's past load, together with the replica counts that an autoscaling rule would have chosen.
import { SegmentedControl } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { ByLoad, LoadPreview as Preview } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { loadPreviewQuery } from '#api/queries.ts'
import { LinePlot } from '#ui/chart/LinePlot.tsx'
import { formatPlural } from '#ui/format.ts'
import classes from './Triggers.module.css'

export interface ScaleTarget {
  readonly connectionId: string
  readonly service: string
}

const DEBOUNCE_MS = 300
const ranges = [
  { value: 'day', label: '24 h' },
  { value: 'week', label: '7 d' },
] as const

export function AutoscalingPreview({ connectionId, service, when }: ScaleTarget & { readonly when: ByLoad }) {
  const [range, setRange] = useState<'day' | 'week'>('day')
  const [debouncedTrigger] = useDebouncedValue(JSON.stringify(when), DEBOUNCE_MS)
  const { data, error } = useQuery({
    ...loadPreviewQuery(useClient(), connectionId, service, debouncedTrigger, range),
    placeholderData: keepPreviousData,
  })
  return (
    <div className={classes.history} aria-live="polite">
      <div>
        <span>
          {error !== null
            ? `The preview is unavailable: ${errorData(error).message}`
            : data === undefined
              ? 'Loading history…'
              : describePreview(data, range)}
        </span>
        <SegmentedControl
          size="xs"
          aria-label="Time range"
          data={[...ranges]}
          value={range}
          onChange={(value) => setRange(value)}
        />
      </div>
      {data !== undefined && hasData(data) && <HistoryChart preview={data} />}
    </div>
  )
}

const hasData = ({ needed }: Preview): boolean => needed.some((value) => value !== null)

function describePreview(preview: Preview, range: 'day' | 'week'): string {
  if (!hasData(preview))
    return 'There is no preview, because no metrics have been recorded for this service yet.'
  const { replicas } = preview
  const [min, max] = [Math.min(...replicas), Math.max(...replicas)]
  const changes = replicas.filter((count, index) => index > 0 && count !== replicas[index - 1]).length
  const span = range === 'day' ? 'the last 24 h' : 'the last 7 d'
  return min === max
    ? `In ${span}, this rule would have kept the service at ${formatPlural(min, 'replica')}.`
    : `In ${span}, this rule would have run ${min} to ${max} replicas and scaled ${formatPlural(changes, 'time')}.`
}

function HistoryChart({ preview: { times, needed, replicas } }: { readonly preview: Preview }) {
  const lines = useMemo(
    () => [
      { values: needed, color: 'chart-3' as const, dashed: false },
      { values: replicas, color: 'accent' as const, dashed: true },
    ],
    [needed, replicas],
  )
  const top = Math.ceil(1.1 * Math.max(...replicas, ...needed.map((value) => value ?? 0)))
  const grid = useMemo(() => [top], [top])
  return (
    <figure>
      <div className={classes.plot}>
        <LinePlot times={times} lines={lines} band={null} filled={false} top={top} grid={grid} />
      </div>
      <figcaption>
        <span data-line="load">Replicas needed for the load</span>
        <span data-line="replicas">Replicas with this rule</span>
        <span>up to {top}</span>
      </figcaption>
    </figure>
  )
}
