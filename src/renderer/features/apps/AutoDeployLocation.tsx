// Shows which side deploys an app's new commits, and why if it is not the always-on host.
import { useQuery } from '@tanstack/react-query'
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import classes from './Apps.module.css'

export function AutoDeployLocation({
  app,
  host: { state, name },
}: {
  readonly app: string
  readonly host: ClusterHost
}) {
  const client = useClient()
  const connectionId = useConnectionId()
  const { data } = useQuery({
    queryKey: ['appLocalReason', connectionId, app],
    queryFn: ({ signal }) => client.alwaysOn.appLocalReason({ connectionId, app }, { signal }),
    enabled: state === 'connected',
  })
  const reason = state === 'connected' || state === 'connecting' ? data : `${name} is not available.`
  if (reason === undefined) return <span className={classes.faint}>Checking {name}…</span>
  if (reason === null) return name
  return (
    <>
      This computer
      <div className={classes.faint} style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
        {reason}
      </div>
    </>
  )
}
