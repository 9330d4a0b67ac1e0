import type { ReactNode } from 'react'
import { LoadError, Page, type LoadErrorProps } from './Page.tsx'
import { DataTable, type DataTableProps } from '../table/DataTable.tsx'

export interface ListPageProps<Row extends object>
  extends Omit<DataTableProps<Row>, 'label'>, LoadErrorProps {
  readonly title: string
  /**
   * The table's accessible name. Defaults to the title. It is also part of the storage key under which the user's
   * choice of columns is saved.
   */
  readonly label?: string
  /** Changing this key remounts the table but not the page, for example to apply new column defaults. */
  readonly tableKey?: string
  readonly className?: string | undefined
  /** Shown below the table. */
  readonly children?: ReactNode
}

/** A page with one large table. Search, filters, sorting and selection are stored in the URL. */
export function ListPage<Row extends object>(props: ListPageProps<Row>) {
  const { error = null, errorTitle, onRetry, loading = null, tableKey, className, children, ...table } = props
  return (
    <Page className={className}>
      <LoadError error={error} errorTitle={errorTitle} onRetry={onRetry} />
      <DataTable
        key={tableKey}
        label={table.title}
        {...table}
        loading={error === null ? loading : null}
        empty={error === null ? table.empty : null}
      />
      {children}
    </Page>
  )
}
