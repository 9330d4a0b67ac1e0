// Charts the past load and the replicas that the rule being edited would have run.
import { SegmentedControl } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { ByLoad, LoadPreview as Preview } from '../../../shared/model/automation.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { loadPreviewQuery } from '../../api/queries.ts'
import { LinePlot } from '../../ui/chart/LinePlot.tsx'
import { formatPlural } from '../../ui/format.ts'
import classes from './Automation.module.css'

export interface Scaled {
  readonly connectionId: string
  readonly service: string
}

const typingMs = 300
const ranges = [
  { value: 'day', label: '24 h' },
  { value: 'week', label: '7 d' },
] as const

export function LoadPreview({ connectionId, service, when }: Scaled & { readonly when: ByLoad }) {
  const [range, setRange] = useState<'day' | 'week'>('day')
  const [asked] = useDebouncedValue(JSON.stringify(when), typingMs)
  const { data, error } = useQuery({
    ...loadPreviewQuery(useClient(), connectionId, service, asked, range),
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
              : inWords(data, range)}
        </span>
        <SegmentedControl
          size="xs"
          aria-label="Time range"
          data={[...ranges]}
          value={range}
          onChange={(value) => setRange(value)}
        />
      </div>
      {data !== undefined && isKnown(data) && <Past past={data} />}
    </div>
  )
}

const isKnown = ({ needed }: Preview): boolean => needed.some((value) => value !== null)

function inWords(past: Preview, range: 'day' | 'week'): string {
  if (!isKnown(past)) return 'No metrics have been recorded yet for a preview.'
  const { replicas } = past
  const [least, most] = [Math.min(...replicas), Math.max(...replicas)]
  const changes = replicas.filter((count, at) => at > 0 && count !== replicas[at - 1]).length
  const span = range === 'day' ? 'the last 24 h' : 'the last 7 d'
  return least === most
    ? `In ${span}, it would have kept ${formatPlural(least, 'replica')}.`
    : `In ${span}, it would have run ${least} to ${most} replicas, with ${formatPlural(changes, 'change')}.`
}

function Past({ past: { times, needed, replicas } }: { readonly past: Preview }) {
  const lines = useMemo(
    () => [
      { values: needed, colour: 'chart-3' as const, dashed: false },
      { values: replicas, colour: 'accent' as const, dashed: true },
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
        <span data-line="load">Load, in replicas</span>
        <span data-line="replicas">Replicas with this rule</span>
        <span>up to {top}</span>
      </figcaption>
    </figure>
  )
}
