// A cluster's badge: its initials in a hexagon, with a status icon in the corner.
import { clusterInitials } from '../format.ts'
import { hexagonPath } from './hexagon.ts'
import type { Status } from '../status/status.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import classes from './HexBadge.module.css'
import { CountBadge } from '../status/CountBadge.tsx'

export interface HexBadgeProps {
  readonly name: string
  /** Overrides the initials derived from the name. */
  readonly initials?: string | undefined
  /** Null if the status is unknown. No status icon is shown in that case. */
  readonly status: Status | null
  /** The number of problems. It replaces the status icon. */
  readonly count?: number
  readonly selected?: boolean
  /** Height in pixels: 34 in the cluster switcher (default), 40 on cards. */
  readonly size?: number
  /** The color behind the badge. The ring around the status icon uses the same color to blend in. */
  readonly background?: 'rail' | 'surface'
}

/** The badge is hidden from screen readers, so the surrounding link or button needs an accessible name. */
export function HexBadge({
  name,
  initials = clusterInitials(name),
  status,
  count = 0,
  selected = false,
  size = 34,
  background = 'rail',
}: HexBadgeProps) {
  return (
    <span
      className={classes.badge}
      data-selected={selected || undefined}
      data-ground={background}
      style={{ width: size, height: size }}
      aria-hidden="true"
    >
      <svg width={size} height={size} viewBox="0 0 34 34">
        <path className={classes.cell} d={hexagonPath(17, 17, 16)} />
        <text className={classes.initials} x="17" y="20.6" textAnchor="middle">
          {initials}
        </text>
      </svg>
      <CountBadge count={count} isCritical={status === 'bad'} />
      {status !== null && count === 0 && (
        <span className={classes.status}>
          <StatusGlyph status={status} size={12} />
        </span>
      )}
    </span>
  )
}
