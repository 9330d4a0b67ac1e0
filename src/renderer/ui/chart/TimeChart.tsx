// A time series chart with limits, event markers and a crosshair. The pointer or the arrow keys move the crosshair.
// Charts with the same `cursor` prop keep their crosshairs in sync.
// To zoom in, drag across a range, or select it with Shift+arrows and press Enter. Escape zooms out.
import { Tooltip } from '@mantine/core'
import { useElementSize } from '@mantine/hooks'
import { useMemo, useRef, useState, type KeyboardEvent, type PointerEvent, type ReactNode } from 'react'
import { Link } from 'react-router'
import { role } from '../../theme/colorRoles.ts'
import { isUpperHalfFree, labelRows, mergeMarks, nearestIndex, spreadOut, type Gap } from './chartScale.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import { LinePlot, type LinePlotProps, type PlotLine } from './LinePlot.tsx'
import classes from './TimeChart.module.css'

export interface ChartLine extends PlotLine {
  /** For example, `shop_api.3`. */
  readonly name: string
  /** A short name, such as `.3`. It is shown at the end of the line if the chart has several lines. */
  readonly short: string
}

export interface ChartMark {
  readonly at: number
  /** A short label, such as `2.14.1`. */
  readonly label: string
  /** The tooltip. */
  readonly text: string
  /** The URL of the page with the event's details. */
  readonly to: string
}

/** An event that is drawn as a dot on the chart, such as a task exit. */
export interface ChartDot {
  readonly at: number
  readonly value: number
  readonly text: string
  /** Whether the event was unexpected, such as a crash. */
  readonly isBad: boolean
}

export interface ChartCursor {
  /** Epoch milliseconds. */
  readonly at: number
  /** If true, the crosshair stays in place when the pointer leaves the chart. */
  readonly pinned: boolean
}

export interface TimeChartProps extends Omit<LinePlotProps, 'lines' | 'grid'> {
  readonly label: string
  readonly lines: readonly ChartLine[]
  /** The Y axis labels. Each has a grid line. */
  readonly scale: readonly { readonly value: number; readonly text: string }[]
  readonly ticks: readonly { readonly at: number; readonly label: string }[]
  readonly bounds: readonly {
    readonly kind: 'limit' | 'reservation'
    readonly value: number
    readonly text: string
  }[]
  readonly marks: readonly ChartMark[]
  /** Whether the Tab key stops at the event markers. */
  readonly hasMarkStops: boolean
  readonly dots: readonly ChartDot[]
  readonly gaps: readonly (Gap & { readonly text: string })[]
  readonly timeText: (at: number) => string
  /** Describes all values of one sample for screen readers. */
  readonly valuesText: (index: number) => string
  /** The tooltip content next to the crosshair. */
  readonly box: ReactNode
  readonly cursor: ChartCursor | null
  readonly onCursor: (cursor: ChartCursor | null) => void
  readonly onZoom: (from: number, to: number) => void
  readonly onBack: () => void
}

const MIN_DRAG_PX = 5

/** If a gap in the data covers less than this percentage of the chart width, its label appears only on hover. */
const MIN_LABELED_GAP_PERCENT = 15

export function TimeChart(props: TimeChartProps) {
  const { label, times, lines, top, cursor, onCursor } = props
  const first = times[0] ?? 0
  const last = times.at(-1) ?? 1
  const plot = useRef<HTMLDivElement>(null)
  const [isActive, setActive] = useState(false)
  /** While the user selects a range to zoom into, this is the time at which the selection started. */
  const [anchor, setAnchor] = useState<number | null>(null)
  const pointerDownX = useRef(0)
  const grid = useMemo(() => props.scale.map((each) => each.value), [props.scale])

  const toXPercent = (at: number): number => ((at - first) / (last - first)) * 100
  const toYPercent = (value: number): number => Math.min(100, (value / top) * 100)
  const isInside = (at: number): boolean => at >= first && at <= last
  const marks = mergeMarks(
    props.marks
      .filter((mark) => isInside(mark.at))
      .map((mark) => ({ ...mark, xPercent: toXPercent(mark.at), isAfter: toXPercent(mark.at) < 25 })),
  )
  const rows = labelRows(marks)
  const index = cursor !== null && isInside(cursor.at) ? nearestIndex(times, cursor.at) : null
  const cursorTime = index === null ? null : (times[index] ?? null)

  const getTimeAtPointer = (event: PointerEvent): number => {
    const box = plot.current?.getBoundingClientRect()
    const fraction = box === undefined || box.width === 0 ? 0 : (event.clientX - box.left) / box.width
    return times[nearestIndex(times, first + fraction * (last - first))] ?? first
  }
  const zoomTo = (a: number, b: number) => {
    setAnchor(null)
    if (Math.abs(nearestIndex(times, a) - nearestIndex(times, b)) < 2) return
    onCursor(null)
    props.onZoom(Math.min(a, b), Math.max(a, b))
  }

  const onPointerDown = (event: PointerEvent<HTMLDivElement>) => {
    if (event.button !== 0) return
    event.currentTarget.setPointerCapture(event.pointerId)
    pointerDownX.current = event.clientX
    setAnchor(getTimeAtPointer(event))
  }
  const onPointerMove = (event: PointerEvent) => {
    setActive(true)
    if (cursor?.pinned !== true || anchor !== null) onCursor({ at: getTimeAtPointer(event), pinned: false })
  }
  const onPointerUp = (event: PointerEvent) => {
    const at = getTimeAtPointer(event)
    if (anchor !== null && Math.abs(event.clientX - pointerDownX.current) >= MIN_DRAG_PX)
      return zoomTo(anchor, at)
    setAnchor(null)
    return onCursor({ at, pinned: cursor?.pinned !== true })
  }
  const leave = () => {
    setActive(false)
    if (cursor?.pinned !== true) onCursor(null)
  }

  const onKeyDown = (event: KeyboardEvent) => {
    const currentIndex = index ?? times.length - 1
    const to = { ArrowLeft: currentIndex - 1, ArrowRight: currentIndex + 1, Home: 0, End: times.length - 1 }[
      event.key
    ]
    if (to !== undefined) {
      setAnchor(event.shiftKey ? (anchor ?? times[currentIndex] ?? last) : null)
      onCursor({
        at: times[Math.max(0, Math.min(times.length - 1, to))] ?? last,
        pinned: cursor?.pinned ?? false,
      })
    } else if (event.key === 'Enter') {
      if (anchor !== null && cursorTime !== null) zoomTo(anchor, cursorTime)
      else onCursor({ at: cursorTime ?? last, pinned: cursor?.pinned !== true })
    } else if (event.key === 'Escape') {
      if (anchor === null && cursor?.pinned !== true) props.onBack()
      setAnchor(null)
      onCursor(null)
    } else return
    event.preventDefault()
  }

  // Hide the labels on the time axis that the crosshair's label would cover.
  const visibleTicks = props.ticks.filter(
    (tick) => cursorTime === null || Math.abs(toXPercent(tick.at) - toXPercent(cursorTime)) > 8,
  )
  const hasEndLabels = lines.length > 1
  const hasLongLabels = hasEndLabels && lines.some((line) => line.short.length > 3)

  return (
    <div className={classes.chart} data-names={hasLongLabels || undefined}>
      <div className={classes.scale} aria-hidden="true">
        {props.scale.map(({ value, text }) => (
          <span key={value} style={{ bottom: `${toYPercent(value)}%` }}>
            {text}
          </span>
        ))}
      </div>
      <div
        ref={plot}
        className={classes.plot}
        role="slider"
        tabIndex={0}
        aria-label={`${label} over time`}
        aria-description="Use the arrow keys to move the crosshair and Enter to pin it. Hold Shift to select a range, then press Enter to zoom in. Escape zooms out."
        aria-valuemin={0}
        aria-valuemax={Math.max(0, times.length - 1)}
        aria-valuenow={index ?? Math.max(0, times.length - 1)}
        aria-valuetext={`${props.timeText(cursorTime ?? last)}: ${props.valuesText(index ?? times.length - 1)}`}
        onFocus={(event) => setActive(event.currentTarget.matches(':focus-visible'))}
        onBlur={leave}
        onKeyDown={onKeyDown}
        onPointerDown={onPointerDown}
        onPointerMove={onPointerMove}
        onPointerUp={onPointerUp}
        onPointerCancel={() => setAnchor(null)}
        onPointerLeave={leave}
      >
        <LinePlot times={times} lines={lines} band={props.band} filled={props.filled} top={top} grid={grid} />
        {props.gaps.map((gap) => (
          <div
            key={gap.from}
            className={classes.gap}
            title={gap.text}
            style={{
              left: `${toXPercent(gap.from)}%`,
              width: `${toXPercent(gap.to) - toXPercent(gap.from)}%`,
            }}
          >
            {toXPercent(gap.to) - toXPercent(gap.from) >= MIN_LABELED_GAP_PERCENT && <span>{gap.text}</span>}
          </div>
        ))}
        {props.bounds.map((bound) => (
          <div
            key={bound.kind}
            className={classes.bound}
            data-kind={bound.kind}
            style={{ bottom: `${toYPercent(bound.value)}%` }}
          >
            <span>{bound.text}</span>
          </div>
        ))}
        {props.dots
          .filter((dot) => isInside(dot.at))
          .map((dot) => (
            <span
              key={`${dot.at} ${dot.text}`}
              className={classes.dot}
              title={dot.text}
              style={{ left: `${toXPercent(dot.at)}%`, bottom: `${toYPercent(dot.value)}%` }}
            >
              {dot.isBad ? <StatusGlyph status="bad" size={13} /> : <i />}
            </span>
          ))}
        {anchor !== null && cursorTime !== null && anchor !== cursorTime && (
          <div
            className={classes.chosen}
            style={{
              left: `${toXPercent(Math.min(anchor, cursorTime))}%`,
              width: `${Math.abs(toXPercent(cursorTime) - toXPercent(anchor))}%`,
            }}
          />
        )}
        {index !== null && cursorTime !== null && (
          <>
            <div className={classes.hair} style={{ left: `${toXPercent(cursorTime)}%` }} />
            {lines.map((line) => {
              const value = line.values[index] ?? null
              return value === null ? null : (
                <i
                  key={line.name}
                  className={classes.point}
                  style={{
                    left: `${toXPercent(cursorTime)}%`,
                    bottom: `${toYPercent(value)}%`,
                    background: role(line.color),
                  }}
                />
              )
            })}
            <span
              className={classes.time}
              data-edge={edgeOf(toXPercent(cursorTime))}
              style={{ left: `${toXPercent(cursorTime)}%` }}
            >
              {props.timeText(cursorTime)}
            </span>
            {isActive && anchor === null && (
              <div
                className={classes.box}
                data-side={toXPercent(cursorTime) < 50 ? 'right' : 'left'}
                data-half={isUpperHalfFree(lines, index, top) ? 'upper' : 'lower'}
                style={{ left: `${toXPercent(cursorTime)}%` }}
              >
                {props.box}
              </div>
            )}
          </>
        )}
      </div>
      {/* The markers are links, so they cannot be inside the plot, which has the ARIA role `slider`. */}
      <div className={classes.marks}>
        {marks.map((mark, index) => (
          <div
            key={`${mark.at} ${mark.text}`}
            className={classes.mark}
            data-side={mark.isAfter ? 'right' : 'left'}
            style={{ left: `${mark.xPercent}%` }}
          >
            <Tooltip label={mark.text}>
              <Link
                to={mark.to}
                aria-label={mark.text}
                tabIndex={props.hasMarkStops ? undefined : -1}
                style={{ top: 12 + 18 * (rows[index] ?? 0) }}
              >
                {mark.label}
              </Link>
            </Tooltip>
          </div>
        ))}
      </div>
      {hasEndLabels && <LineEnds lines={lines} toYPercent={toYPercent} />}
      <div className={classes.ticks} aria-hidden="true">
        {visibleTicks.map(({ at, label: text }) => (
          <span key={at} data-edge={edgeOf(toXPercent(at))} style={{ left: `${toXPercent(at)}%` }}>
            {text}
          </span>
        ))}
      </div>
    </div>
  )
}

const LABEL_HEIGHT_PX = 11

interface LineEndsProps {
  readonly lines: readonly ChartLine[]
  readonly toYPercent: (value: number) => number
}

/** Labels at the right end of the lines, spaced so that they do not overlap. */
function LineEnds({ lines, toYPercent }: LineEndsProps) {
  const { ref, height } = useElementSize()
  const ends = lines.flatMap((line) => {
    const value = line.values.findLast((each) => each !== null) ?? null
    return value === null ? [] : [{ line, at: (toYPercent(value) / 100) * height }]
  })
  const positions = spreadOut(
    ends.map((end) => end.at),
    LABEL_HEIGHT_PX,
    height,
  )
  return (
    <div ref={ref} className={classes.ends} aria-hidden="true">
      {ends.map(({ line }, index) => (
        <span key={line.name} style={{ bottom: positions[index] }}>
          {line.short}
        </span>
      ))}
    </div>
  )
}

/** Aligns labels near either end of the axis so that they do not overflow. */
const edgeOf = (percent: number): 'left' | 'right' | undefined =>
  percent < 5 ? 'left' : percent > 95 ? 'right' : undefined
