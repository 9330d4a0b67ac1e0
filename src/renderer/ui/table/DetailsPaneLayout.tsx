// The layout of a row's details pane: status, name, actions and a link to its page.
import { ActionIcon, Button } from '@mantine/core'
import { IconX } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { Link } from 'react-router'
import type { LabeledStatus } from '../status/status.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import type { PaneProps } from './DataTable.tsx'
import classes from './DetailsPaneLayout.module.css'

export interface PaneFrameProps extends Omit<PaneProps<never>, 'row'> {
  readonly label: string
  readonly status: LabeledStatus
  readonly name: string
  readonly facts?: ReactNode
  readonly actions?: ReactNode
  /** The row's page, if it has one. */
  readonly to?: string
  readonly children: ReactNode
}

export function DetailsPaneLayout(props: PaneFrameProps) {
  const { label, status, name, facts, actions, to, isBeside, onClose, children } = props
  return (
    <section
      className={classes.pane}
      data-beside={isBeside || undefined}
      aria-label={label}
      onKeyDown={(event) => {
        if (event.key === 'Escape' && !event.defaultPrevented && !isBeside) onClose()
      }}
    >
      <header className={classes.head}>
        <StatusGlyph status={status.status} size={14} label={status.word} />
        <h2>{name}</h2>
        <span className={classes.facts}>{facts}</span>
        {actions}
        {to !== undefined && (
          <Button variant="default" component={Link} to={to}>
            Open {name}
          </Button>
        )}
        <ActionIcon aria-label="Close" onClick={onClose}>
          <IconX size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </header>
      {children}
    </section>
  )
}

/** Makes a list tall enough for its rows, but no taller than half of the pane. */
export function PaneList({ rows, children }: { readonly rows: number; readonly children: ReactNode }) {
  return (
    <div
      className={classes.list}
      style={{ flexBasis: HEADERS_HEIGHT_PX + Math.max(1, rows) * ROW_HEIGHT_PX }}
    >
      {children}
    </div>
  )
}

/** The combined height of the panel header, the table header and one spare line. */
const HEADERS_HEIGHT_PX = 110
const ROW_HEIGHT_PX = 28
