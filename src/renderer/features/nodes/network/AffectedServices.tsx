// Lists the services that cannot reach each other because of packet loss.
import { Link } from 'react-router'
import { findUnreachableServices } from '#shared/network/unreachableServices.ts'
import type { BrokenRoute } from '#shared/model/setup/networkTest.ts'
import { address } from '#api/pageUrls.ts'
import { allTasks } from '#api/applyClusterChanges.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { formatCount, formatList, formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './NetworkTest.module.css'

const MAX_ROWS = 8

export function AffectedServices({
  broken,
  names,
}: {
  readonly broken: readonly BrokenRoute[]
  readonly names: ReadonlyMap<string, string>
}) {
  const { connection, services, tasksByService } = useCluster()
  if (!broken.some(({ port }) => port === 'data')) return null
  const affected = findUnreachableServices(broken, services, allTasks(tasksByService))
  const count = new Set(affected.flatMap(({ from, to }) => [from, ...to])).size
  return (
    <Panel
      title="Affected services"
      count={count === 0 ? undefined : formatPlural(count, 'service')}
      flush={affected.length > 0}
    >
      {affected.length === 0 && <p>No services on these nodes share an overlay network.</p>}
      <ul className={classes.list}>
        {affected.slice(0, MAX_ROWS).map(({ from, to, fromNode, toNode }) => (
          <li key={`${fromNode} ${from} ${toNode}`}>
            <StatusGlyph status="warn" size={14} />
            <span>
              <Link to={address.service(connection.id, from)}>{from}</Link> on {names.get(fromNode)} cannot
              reach {formatList(to)} on {names.get(toNode)}
            </span>
          </li>
        ))}
        {affected.length > MAX_ROWS && <li>{formatCount(affected.length - MAX_ROWS)} more</li>}
      </ul>
    </Panel>
  )
}
