// Draws a chart's lines with uPlot in the theme's colors. TimeChart overlays the axes, markers and crosshair as HTML.
import { useComputedColorScheme } from '@mantine/core'
import { useElementSize } from '@mantine/hooks'
import { memo, useEffect, useRef } from 'react'
import uPlot from 'uplot'
import { roles, type Role } from '../../theme/colorRoles.ts'
import classes from './TimeChart.module.css'

export type Values = readonly (number | null)[]

export interface PlotLine {
  readonly values: Values
  readonly color: Role
  /** Draws a dashed line, to tell it apart from a line with a similar color. */
  readonly dashed: boolean
}

export interface LinePlotProps {
  /** The sample times in epoch milliseconds. Each line must have one value per sample time. */
  readonly times: readonly number[]
  readonly lines: readonly PlotLine[]
  /** A range between minimum and maximum values, drawn as a gray area behind the lines. */
  readonly band: { readonly lowest: Values; readonly highest: Values } | null
  readonly filled: boolean
  /** The maximum of the Y axis, which starts at 0. */
  readonly top: number
  /** The values that get a horizontal grid line. */
  readonly grid: readonly number[]
}

/** The plot is rebuilt whenever its data, size or color scheme changes. A rebuild takes only 1 to 2 ms. */
export const LinePlot = memo(function LinePlot({ times, lines, band, filled, top, grid }: LinePlotProps) {
  const { ref, width, height } = useElementSize()
  const host = useRef<HTMLDivElement>(null)
  const scheme = useComputedColorScheme()

  useEffect(() => {
    const element = host.current
    const first = times[0]
    const last = times.at(-1)
    if (element === null || width === 0 || height === 0 || first === undefined || last === undefined)
      return undefined
    // Some browsers block canvas to prevent fingerprinting. Skip drawing in that case. The crosshair still
    // shows the values.
    if (document.createElement('canvas').getContext('2d') === null) return undefined
    const color = (role: Role): string => roles[role][scheme]
    const gray = color('text3')
    const hidden = { stroke: 'transparent', width: 0, points: { show: false } }
    const plot = new uPlot(
      {
        width,
        height,
        padding: [0, 0, 0, 0],
        legend: { show: false },
        cursor: { show: false },
        scales: { x: { time: false, range: [first, last] }, y: { range: [0, top] } },
        axes: [
          { show: false },
          {
            size: 0,
            ticks: { show: false },
            values: () => [],
            splits: () => [...grid],
            grid: { stroke: color('line'), width: 1 },
          },
        ],
        bands: band === null ? [] : [{ series: [1, 2], fill: translucent(gray, 0.18) }],
        series: [
          {},
          // uPlot needs at least one series to set up the scale.
          ...(lines.length === 0 ? [hidden] : []),
          ...(band === null ? [] : [hidden, hidden]),
          ...lines.map((line) => ({
            stroke: color(line.color),
            width: 1.4,
            points: { show: false, size: 5, fill: color(line.color), filter: findLonePoints(line.values) },
            ...(line.dashed && { dash: [4, 3] }),
            ...(filled && { fill: translucent(color(line.color), 0.13) }),
          })),
        ],
      },
      [
        [...times],
        ...(lines.length === 0 ? [times.map(() => null)] : []),
        ...(band === null ? [] : [[...band.highest], [...band.lowest]]),
        ...lines.map((line) => [...line.values]),
      ],
      element,
    )
    return () => plot.destroy()
  }, [times, lines, band, filled, top, grid, width, height, scheme])

  return (
    <div ref={ref} className={classes.canvas} aria-hidden="true">
      <div ref={host} />
    </div>
  )
})

/** A value between two gaps has no line, so it is drawn as a dot. */
const findLonePoints = (values: Values): number[] =>
  values.flatMap((value, index) =>
    value !== null && (values[index - 1] ?? values[index + 1] ?? null) === null ? index : [],
  )

/** @param hex a six-digit color such as `#1F978E` */
const translucent = (hex: string, alpha: number): string =>
  `${hex}${Math.round(alpha * 255)
    .toString(16)
    .padStart(2, '0')}`
