import { address } from '#api/pageUrls.ts'
import { Dash } from '../Dash.tsx'
import type { Column } from './column.ts'
import { RowLink } from './RowLink.tsx'

export function createStackColumn<Row>(
  connectionId: string,
  getStack: (row: Row) => string | null,
  layout: Pick<Column<Row>, 'width' | 'priority'>,
): Column<Row> {
  return {
    ...layout,
    id: 'stack',
    label: 'Stack',
    characters: (row) => getStack(row)?.length ?? 0,
    sortBy: getStack,
    text: (row) => getStack(row) ?? '',
    cell: (row) => {
      const stack = getStack(row)
      if (stack === null) return <Dash label="no stack" />
      return (
        <RowLink to={address.stack(connectionId, stack)} className="quiet">
          {stack}
        </RowLink>
      )
    },
  }
}
