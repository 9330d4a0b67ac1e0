// The latest audit log entries across all clusters.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { auditQuery } from '#api/queries.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { AuditRow } from '../activity/AuditRow.tsx'
import classes from '../activity/Timeline.module.css'

const MAX_ENTRIES = 6

export function RecentActivity() {
  const client = useClient()
  const audit = useQuery(auditQuery(client, null, MAX_ENTRIES))
  if (audit.data === undefined || audit.data.length === 0) return null
  return (
    <Panel title="Recent activity" flush>
      <ul className={classes.rows}>
        {audit.data.map((entry) => (
          <AuditRow key={entry.id} entry={entry} withCluster />
        ))}
      </ul>
    </Panel>
  )
}
