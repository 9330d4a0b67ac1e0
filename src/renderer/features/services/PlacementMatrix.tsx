// Shows which of a service's placement rules each node satisfies. If a node fails only one rule, the cell for
// that rule is amber.
import { IconCheck, IconX } from '@tabler/icons-react'
import { Link } from 'react-router'
import type { PlacementTable } from '#shared/state/explainPlacement.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { formatPlural } from '#ui/format.ts'
import { SimpleTable, type SimpleColumn } from '#ui/table/SimpleTable.tsx'
import classes from './ServiceDiagnosis.module.css'

/**
 * The maximum number of nodes in the table. In a larger swarm, the table lists the nodes that fail the fewest
 * rules.
 */
const MAX_ROWS = 12

export function PlacementMatrix({ table }: { readonly table: PlacementTable }) {
  const { connection } = useCluster()
  const { rules, rows } = table
  const hiddenCount = rows.length - MAX_ROWS
  return (
    <div className={classes.scroll}>
      <SimpleTable
        label="Failed placement rules by node"
        rows={rows.slice(0, MAX_ROWS)}
        rowId={({ node }) => node.id}
        overflow="nowrap"
        muted
        className={classes.matrix}
        columns={[
          {
            label: 'Node',
            isRowHeader: true,
            render: ({ node }) => <Link to={address.node(connection.id, node.id)}>{node.hostname}</Link>,
          },
          ...rules.map((rule, index): SimpleColumn<PlacementTable['rows'][number]> => ({
            label: rule,
            render: ({ cells }) =>
              cells[index] === null ? (
                <IconCheck size={15} stroke={1.4} aria-label="passes" role="img" />
              ) : (
                <span
                  className={classes.failure}
                  data-only={cells.filter((cell) => cell !== null).length === 1 || undefined}
                >
                  <IconX size={12} stroke={2} aria-label="fails:" role="img" />
                  {cells[index]}
                </span>
              ),
          })),
          {
            label: 'Result',
            cellProps: ({ isNear }) => ({ 'data-near': isNear || undefined }),
            render: ({ verdict }) => verdict,
          },
        ]}
      />
      {hiddenCount > 0 && (
        <p className={classes.more}>
          {formatPlural(hiddenCount, 'more node')} not shown. Only the closest matches are listed.
        </p>
      )}
    </div>
  )
}
