// Bulk actions for the selected rows. The bar sits below the table and never covers rows.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import classes from './DataTable.module.css'

export interface BulkBarProps {
  readonly names: readonly string[]
  /** The number of selected rows that the filter hides. */
  readonly hidden: number
  readonly actions: ReactNode
  readonly onClear: () => void
}

export function BulkActionBar({ names, hidden, actions, onClear }: BulkBarProps) {
  return (
    <div className={classes.bulk} role="region" aria-label="Selected rows">
      <strong className={classes.bulkCount} aria-live="polite">
        {names.length} selected
      </strong>
      <span className={classes.bulkNames}>
        {names.join(', ')}
        {hidden > 0 && ` (${hidden} hidden by the filter)`}
      </span>
      <div className={classes.bulkActions}>
        {actions}
        <span className={classes.rule} aria-hidden="true" />
        <Button
          variant="subtle"
          color="gray"
          onClick={onClear}
          rightSection={<span className={classes.key}>Esc</span>}
        >
          Clear
        </Button>
      </div>
    </div>
  )
}
