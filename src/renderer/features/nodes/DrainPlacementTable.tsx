// Shows where each service's tasks will move when a node is drained. Services that no other node can run are
// listed first.
import type { ServiceRelocation } from '#shared/state/operation.ts'
import { formatCount, formatList } from '#ui/format.ts'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import classes from '#ui/dialog/ServiceTable.module.css'

const outcomes: Readonly<Record<ServiceRelocation['fate'], LabeledStatus>> = {
  nowhere: { status: 'bad', word: 'No eligible node' },
  partly: { status: 'warn', word: 'Only some tasks fit' },
  ends: { status: 'idle', word: 'Stops' },
  finishes: { status: 'hold', word: 'Runs to completion' },
  moves: { status: 'ok', word: 'Moves' },
}
const order = Object.keys(outcomes)

export interface PlacementTableProps {
  readonly placements: readonly ServiceRelocation[]
}

export function DrainPlacementTable({ placements }: PlacementTableProps) {
  if (placements.length === 0) return null
  const sorted = [...placements].sort((a, b) => order.indexOf(a.fate) - order.indexOf(b.fate))
  return (
    // A scrollable region must be focusable for keyboard users.
    <div className={classes.scroller} role="region" aria-label="Where the tasks will go" tabIndex={0}>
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
                <StatusGlyph status={outcomes[fate].status} size={12} label={outcomes[fate].word} />
                {service}
              </span>
            ),
          },
          { label: 'Tasks', align: 'right', width: 48, render: ({ tasks }) => formatCount(tasks) },
          {
            label: 'Can move to',
            render: ({ fate, to, note }) => (
              <>
                {to.length === 0 ? outcomes[fate].word : <span title={to.join(', ')}>{formatNodes(to)}</span>}
                {/* If tasks cannot be placed, the dialog already explains why, so the note is omitted. */}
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

const MAX_NAMES = 4

const formatNodes = (names: readonly string[]): string =>
  formatList(
    names.length > MAX_NAMES
      ? [...names.slice(0, MAX_NAMES - 1), `${names.length - MAX_NAMES + 1} more`]
      : names,
  )
