// Nodes against rules: passes are thin checks, failures pills, amber where the node fails nothing else.
import { IconCheck, IconX } from '@tabler/icons-react'
import { Link } from 'react-router'
import type { PlacementTable } from '../../../shared/swarm/placementTable.ts'
import { address } from '../../api/addresses.ts'
import { useCluster } from '../../api/cluster.ts'
import { formatPlural } from '../../ui/format.ts'
import classes from './ServiceReason.module.css'

/** The nearest nodes tell why; a hundred that fail the same rule do not tell more. */
const mostRows = 12

export function PlacementMatrix({ table }: { readonly table: PlacementTable }) {
  const { connection } = useCluster()
  const { rules, rows } = table
  const left = rows.length - mostRows
  return (
    <div className={classes.scroll}>
      <table className={classes.matrix} aria-label="Nodes and the rules they fail">
        <thead>
          <tr>
            <th scope="col">Node</th>
            {rules.map((rule) => (
              <th key={rule} scope="col">
                {rule}
              </th>
            ))}
            <th scope="col">Result</th>
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, mostRows).map(({ node, cells, verdict, isNear }) => {
            const isOnly = cells.filter((cell) => cell !== null).length === 1
            return (
              <tr key={node.id}>
                <th scope="row">
                  <Link to={address.node(connection.id, node.id)}>{node.hostname}</Link>
                </th>
                {cells.map((cell, index) => (
                  <td key={rules[index]}>
                    {cell === null ? (
                      <IconCheck size={15} stroke={1.4} aria-label="passes" role="img" />
                    ) : (
                      <span className={classes.failure} data-only={isOnly || undefined}>
                        <IconX size={12} stroke={2} aria-label="fails:" role="img" />
                        {cell}
                      </span>
                    )}
                  </td>
                ))}
                <td data-near={isNear || undefined}>{verdict}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
      {left > 0 && (
        <p className={classes.more}>{formatPlural(left, 'more node')} fail as many rules or more</p>
      )}
    </div>
  )
}
