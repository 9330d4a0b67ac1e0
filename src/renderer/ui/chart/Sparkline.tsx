// A sparkline of recent values. It is hidden from screen readers because the current value is shown next to it.
import { memo, useMemo } from 'react'
import classes from './Sparkline.module.css'

export interface SparklinePoint {
  /** The horizontal position, from 0 (left) to 1 (right). */
  readonly x: number
  /** The vertical position, from 0 (bottom) to 1 (top). Null if the value is unknown. */
  readonly y: number | null
}

export interface SparklineProps {
  readonly points: readonly SparklinePoint[]
  /**
   * The largest horizontal distance across which two points are connected. Longer stretches without data
   * appear as gaps.
   */
  readonly maxStep: number
  /** The chart color: always 1 for CPU and 2 for memory. */
  readonly color: 1 | 2
}

const WIDTH_PX = 60
const HEIGHT_PX = 18

export const Sparkline = memo(function Spark({ points, maxStep, color }: SparklineProps) {
  const segments = useMemo(() => splitAtGaps(points, maxStep), [points, maxStep])
  return (
    <svg
      className={classes.spark}
      data-color={color}
      viewBox={`0 0 ${WIDTH_PX} ${HEIGHT_PX}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {segments.map((segment, index) => {
        const line = segment.map(
          ({ x, y }) => `${(x * WIDTH_PX).toFixed(1)} ${(HEIGHT_PX - 1 - y * (HEIGHT_PX - 2)).toFixed(1)}`,
        )
        const from = ((segment[0]?.x ?? 0) * WIDTH_PX).toFixed(1)
        const to = ((segment.at(-1)?.x ?? 0) * WIDTH_PX).toFixed(1)
        return (
          <g key={index}>
            <path
              className={classes.area}
              d={`M${from} ${HEIGHT_PX}L${line.join('L')}L${to} ${HEIGHT_PX}Z`}
            />
            <path className={classes.line} d={`M${line.join('L')}`} vectorEffect="non-scaling-stroke" />
          </g>
        )
      })}
    </svg>
  )
})

interface KnownPoint extends SparklinePoint {
  readonly y: number
}

export function splitAtGaps(
  points: readonly SparklinePoint[],
  maxStep: number,
): readonly (readonly KnownPoint[])[] {
  const segments: KnownPoint[][] = []
  let segment: KnownPoint[] = []
  for (const { x, y } of points) {
    const last = segment.at(-1)
    if (y === null || (last !== undefined && x - last.x > maxStep)) segment = []
    if (y === null) continue
    if (segment.length === 0) segments.push(segment)
    segment.push({ x, y })
  }
  return segments
}
