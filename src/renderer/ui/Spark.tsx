// A sparkline of recent values. It is hidden from screen readers because the current value is shown next to it.
import { memo, useMemo } from 'react'
import classes from './Spark.module.css'

export interface SparkPoint {
  /** 0 at the left end, 1 at the right one. */
  readonly x: number
  /** 0 to 1, or null if unknown. */
  readonly y: number | null
}

export interface SparkProps {
  readonly points: readonly SparkPoint[]
  /** Points further apart than this are not connected, which shows a gap in the data. */
  readonly widestStep: number
  /** The chart color: always 1 for CPU and 2 for memory. */
  readonly colour: 1 | 2
}

const width = 60
const height = 18

export const Spark = memo(function Spark({ points, widestStep, colour }: SparkProps) {
  const parts = useMemo(() => joinedParts(points, widestStep), [points, widestStep])
  return (
    <svg
      className={classes.spark}
      data-colour={colour}
      viewBox={`0 0 ${width} ${height}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {parts.map((part, index) => {
        const line = part.map(
          ({ x, y }) => `${(x * width).toFixed(1)} ${(height - 1 - y * (height - 2)).toFixed(1)}`,
        )
        const from = ((part[0]?.x ?? 0) * width).toFixed(1)
        const to = ((part.at(-1)?.x ?? 0) * width).toFixed(1)
        return (
          <g key={index}>
            <path className={classes.area} d={`M${from} ${height}L${line.join('L')}L${to} ${height}Z`} />
            <path className={classes.line} d={`M${line.join('L')}`} vectorEffect="non-scaling-stroke" />
          </g>
        )
      })}
    </svg>
  )
})

interface KnownPoint extends SparkPoint {
  readonly y: number
}

export function joinedParts(
  points: readonly SparkPoint[],
  widestStep: number,
): readonly (readonly KnownPoint[])[] {
  const parts: KnownPoint[][] = []
  let part: KnownPoint[] = []
  for (const { x, y } of points) {
    const last = part.at(-1)
    if (y === null || (last !== undefined && x - last.x > widestStep)) part = []
    if (y === null) continue
    if (part.length === 0) parts.push(part)
    part.push({ x, y })
  }
  return parts
}
