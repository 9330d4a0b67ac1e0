// Selection handling and status icons shared by the map's columns.
import type { ReactNode } from 'react'
import type { Status } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Layout, Row } from './layout.ts'
import type { MapHighlight, LinkedService, Topology } from './topology.ts'
import classes from './Topology.module.css'

export interface MapContext {
  readonly topology: Topology
  readonly layout: Layout
  readonly focus: MapHighlight | null
  readonly item: (row: Row) => ItemProps
  /** The task count of the largest stack. It sets the scale for each stack's task bar. */
  readonly maxStackTasks: number
}

export const countTasks = (services: readonly LinkedService[]): number =>
  services.reduce((sum, { tasks }) => sum + tasks.length, 0)

export interface ItemProps {
  readonly row: Row
  readonly isSelected: boolean
  readonly isTabStop: boolean
  readonly onSelect: (key: string | null) => void
  readonly onOpen: (key: string) => void
  readonly href: (key: string) => string | null
}

/**
 * A selectable item on the map. Its graphics are hidden from screen readers.
 * An overlay element provides the accessible name and receives focus and clicks.
 * The placeholder for a removed item is not selectable.
 */
export function Item({
  row,
  isSelected,
  isTabStop,
  onSelect,
  onOpen,
  href,
  label,
  x,
  width,
  children,
}: ItemProps & {
  readonly label: string
  readonly x: number
  readonly width: number
  readonly children: ReactNode
}) {
  const { key, name, y, height } = row
  if (key === null) return <g aria-hidden="true">{children}</g>
  return (
    <g className={classes.item}>
      <g aria-hidden="true">{children}</g>
      <g
        role="option"
        aria-selected={isSelected}
        aria-label={label}
        tabIndex={isTabStop ? 0 : -1}
        data-key={key}
        data-href={href(key)}
        className={classes.option}
        onClick={(event) => {
          event.currentTarget.focus()
          onSelect(isSelected ? null : key)
        }}
        onDoubleClick={() => onOpen(key)}
      >
        {name !== '' && <title>{name}</title>}
        <rect x={x} y={y} width={width} height={height} rx={Math.min(6, height / 4)} />
      </g>
    </g>
  )
}

export const isHealthyStatus = (status: Status): boolean => status === 'ok' || status === 'done'

/** Renders nothing for a healthy status. */
export function Glyph({ status, x, y, size = 13 }: { status: Status; x: number; y: number; size?: number }) {
  if (isHealthyStatus(status)) return null
  return (
    <g transform={`translate(${x} ${y - size / 2})`}>
      <StatusGlyph status={status} size={size} />
    </g>
  )
}

export const Chevron = ({
  x,
  y,
  isOpen,
}: {
  readonly x: number
  readonly y: number
  readonly isOpen: boolean
}) => (
  <path
    className={classes.chevron}
    d={isOpen ? `M${x} ${y - 2}l3.5 3.5 3.5-3.5` : `M${x + 2} ${y - 3.5}l3.5 3.5-3.5 3.5`}
  />
)
