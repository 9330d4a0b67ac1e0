// A histogram of log lines by level. Click or use the arrow keys to jump to a time. Drag or use Shift+arrow
// keys to select a range. Escape clears the selection.
import { useMemo, useRef, useState, type KeyboardEvent, type PointerEvent } from 'react'
import type { DisplayLine } from './logBuffer.ts'
import { axisTicks, formatSpanTime } from './logTime.ts'
import { IncrementalHistogram, type HistogramBin } from './incrementalHistogram.ts'
import classes from './LogHistogram.module.css'

export interface TimeSpan {
  readonly from: number
  readonly to: number
}
export interface LogHistogramProps {
  readonly lines: readonly DisplayLine[]
  /** Before this time, only some of the lines are loaded. */
  readonly completeFrom: number | null
  /** Tests whether a line matches the search. Null if no search is active. */
  readonly isHit: ((line: DisplayLine) => boolean) | null
  /** The selected time range, or null for all lines. */
  readonly span: TimeSpan | null
  /** The time that the user last jumped to. Null once the user has moved elsewhere in the log. */
  readonly jumpTime: number | null
  readonly onSpan: (span: TimeSpan | null) => void
  readonly onMoment: (ms: number) => void
}

const BIN_COUNT = 90
/** The segments of each histogram bar, from bottom to top. */
const SEGMENTS = ['rest', 'hit', 'warn', 'error'] as const
const SEGMENT_CLASSES = { rest: classes.rest, hit: classes.hit, warn: classes.warn, error: classes.error }
const HEIGHT_PX = 36
const MAX_TICKS = 7

export function LogHistogram({
  lines,
  completeFrom,
  isHit,
  span,
  jumpTime,
  onSpan,
  onMoment,
}: LogHistogramProps) {
  const [histogram] = useState(() => new IncrementalHistogram())
  const data = useMemo(() => histogram.of(lines, BIN_COUNT, isHit), [histogram, lines, isHit])
  const [drag, setDrag] = useState<{ readonly from: number; readonly to: number } | null>(null)
  const plot = useRef<SVGSVGElement>(null)
  const maxTotal = Math.max(1, ...data.map(total))
  const first = data[0]
  const last = data.at(-1)
  if (first === undefined || last === undefined) return null

  const binAt = (event: PointerEvent) => {
    const box = plot.current?.getBoundingClientRect()
    if (box === undefined || box.width === 0) return 0
    return Math.min(
      BIN_COUNT - 1,
      Math.max(0, Math.floor(((event.clientX - box.left) / box.width) * BIN_COUNT)),
    )
  }
  const choose = (from: number, to: number) => {
    const a = data[Math.min(from, to)]
    const b = data[Math.max(from, to)]
    if (a === undefined || b === undefined) return
    if (from === to) onMoment(a.from)
    else onSpan({ from: a.from, to: b.to })
  }
  const selectedBins =
    drag ?? findBinRange(data, span ?? (jumpTime === null ? null : { from: jumpTime, to: jumpTime + 1 }))
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Escape') return onSpan(null)
    const step = event.key === 'ArrowLeft' ? -1 : event.key === 'ArrowRight' ? 1 : 0
    if (step === 0) return
    event.preventDefault()
    const currentBin = selectedBins?.to ?? BIN_COUNT
    const next = Math.min(BIN_COUNT - 1, Math.max(0, currentBin + step))
    choose(event.shiftKey ? (selectedBins?.from ?? next) : next, next)
  }

  const partialBins = data.filter((bin) => completeFrom !== null && bin.to <= completeFrom).length

  return (
    <div className={classes.histogram}>
      {partialBins > 0 && (
        <div className={classes.partial} style={{ width: `${(100 * partialBins) / BIN_COUNT}cqw` }}>
          <span>Partly loaded</span>
        </div>
      )}
      <svg
        ref={plot}
        className={classes.plot}
        viewBox={`0 0 ${BIN_COUNT * 10} ${HEIGHT_PX}`}
        preserveAspectRatio="none"
        role="slider"
        tabIndex={0}
        aria-label="Log lines over time. Use the arrow keys to jump to a time, hold Shift to select a range, or press Escape to show all"
        aria-valuemin={0}
        aria-valuemax={BIN_COUNT - 1}
        aria-valuenow={selectedBins?.to ?? BIN_COUNT - 1}
        aria-valuetext={formatSelection(span, jumpTime)}
        onKeyDown={onKeyDown}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId)
          const bin = binAt(event)
          setDrag({ from: bin, to: bin })
        }}
        onPointerMove={(event) => {
          if (drag !== null) setDrag({ ...drag, to: binAt(event) })
        }}
        onPointerUp={() => {
          if (drag !== null) choose(drag.from, drag.to)
          setDrag(null)
        }}
        onPointerCancel={() => setDrag(null)}
      >
        {data.map((bin, index) => (
          <Bar key={index} bin={bin} x={index * 10} scale={HEIGHT_PX / maxTotal} />
        ))}
        {selectedBins !== null && (
          <rect
            className={classes.span}
            x={Math.min(selectedBins.from, selectedBins.to) * 10}
            width={(Math.abs(selectedBins.to - selectedBins.from) + 1) * 10}
            y={0}
            height={HEIGHT_PX}
          />
        )}
      </svg>
      <div className={classes.axis} aria-hidden="true">
        {axisTicks(first.from, last.to, MAX_TICKS).map(({ at, label }) => {
          const position = (at - first.from) / (last.to - first.from)
          return (
            <span
              key={at}
              className={classes.tick}
              data-edge={position < 0.04 ? 'left' : position > 0.96 ? 'right' : undefined}
              style={{ left: `${position * 100}%` }}
            >
              {label}
            </span>
          )
        })}
      </div>
    </div>
  )
}

function formatSelection(span: TimeSpan | null, jumpTime: number | null): string {
  const now = Date.now()
  if (span !== null) return `${formatSpanTime(span.from, now)} to ${formatSpanTime(span.to, span.from)}`
  return jumpTime === null ? 'All lines' : `From ${formatSpanTime(jumpTime, now)}`
}

function Bar({ bin, x, scale }: { readonly bin: HistogramBin; readonly x: number; readonly scale: number }) {
  let top = HEIGHT_PX
  return SEGMENTS.map((segment) => {
    const size = bin.counts[segment] * scale
    if (size === 0) return null
    top -= size
    return (
      <rect key={segment} className={SEGMENT_CLASSES[segment]} x={x + 1} width={8} y={top} height={size} />
    )
  })
}

function findBinRange(
  data: readonly HistogramBin[],
  span: TimeSpan | null,
): { from: number; to: number } | null {
  if (span === null) return null
  const from = data.findIndex((bin) => bin.to > span.from)
  const to = data.findLastIndex((bin) => bin.from < span.to)
  return from === -1 || to === -1 ? null : { from, to }
}

const total = ({ counts }: HistogramBin): number =>
  SEGMENTS.reduce((sum, segment) => sum + counts[segment], 0)
