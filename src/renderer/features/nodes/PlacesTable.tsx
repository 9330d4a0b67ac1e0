// Shows where each service's tasks go when a node is drained. Services that cannot be placed come first.
import type { ServicePlace } from '../../../shared/model/operation.ts'
import { formatCount, formatList } from '../../ui/format.ts'
import { SimpleTable } from '../../ui/SimpleTable.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import type { StatusAndWord } from '../../ui/status.ts'
import classes from './PlacesTable.module.css'

const fates: Readonly<Record<ServicePlace['fate'], StatusAndWord>> = {
  nowhere: { status: 'bad', word: 'No eligible node' },
  partly: { status: 'warn', word: 'Only some tasks fit' },
  ends: { status: 'idle', word: 'Stops' },
  finishes: { status: 'hold', word: 'Runs to completion' },
  moves: { status: 'ok', word: 'Moves' },
}
const order = Object.keys(fates)

export interface PlacesTableProps {
  readonly places: readonly ServicePlace[]
  readonly folded?: boolean
}

export function PlacesTable({ places, folded = false }: PlacesTableProps) {
  if (places.length === 0) return null
  if (!folded) return <Table places={places} />
  const tasks = places.reduce((sum, place) => sum + place.tasks, 0)
  return (
    <details className={classes.collapsed}>
      <summary>Where its {tasks === 1 ? 'task goes' : `${formatCount(tasks)} tasks go`}</summary>
      <Table places={places} />
    </details>
  )
}

function Table({ places }: Pick<PlacesTableProps, 'places'>) {
  const sorted = [...places].sort((a, b) => order.indexOf(a.fate) - order.indexOf(b.fate))
  return (
    // A scrollable region must be focusable for keyboard users.
    <div className={classes.scroller} role="region" aria-label="Where its tasks go" tabIndex={0}>
      <SimpleTable
        rows={sorted}
        rowId={({ service }) => service}
        overflow="break"
        alignTop
        muted
        stickyHeader
        className={classes.table}
        columns={[
          {
            label: 'Service',
            render: ({ service, fate }) => (
              <span className={classes.service}>
                <StatusGlyph status={fates[fate].status} size={12} label={fates[fate].word} />
                {service}
              </span>
            ),
          },
          { label: 'Tasks', align: 'right', width: 48, render: ({ tasks }) => formatCount(tasks) },
          {
            label: 'Can move to',
            render: ({ fate, to, note }) => (
              <>
                {to.length === 0 ? fates[fate].word : <span title={to.join(', ')}>{formatNodes(to)}</span>}
                {/* Placement failures are already explained in the list of consequences. */}
                {note !== '' && fate !== 'nowhere' && fate !== 'partly' && (
                  <span className={classes.note}>{note}</span>
                )}
              </>
            ),
          },
        ]}
      />
    </div>
  )
}

const mostNames = 4

const formatNodes = (names: readonly string[]): string =>
  formatList(
    names.length > mostNames
      ? [...names.slice(0, mostNames - 1), `${names.length - mostNames + 1} more`]
      : names,
  )
