// Warns about restore target nodes that Swarmdeck cannot connect to. Restoring data to a worker requires the
// worker's SSH host key and credentials, which a new Swarmdeck installation may not have yet.
import { ClusterContext, useLiveCluster } from '#api/clusterHooks.ts'
import { formatList } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ConnectNodesButton } from '../../nodeConnections/ConnectNodesButton.tsx'
import { useNodeConnections } from '../../nodeConnections/useNodeConnections.ts'
import classes from '../Backups.module.css'

interface UnconnectedNodesProps {
  readonly connectionId: string
  readonly nodeIds: readonly string[]
}

export function UnconnectedNodes({ connectionId, nodeIds }: UnconnectedNodesProps) {
  const store = useLiveCluster(connectionId)
  const { links } = useNodeConnections(connectionId)
  if (store === null) return null
  const hostnames = store
    .get()
    .nodes.filter(({ id }) => nodeIds.includes(id) && links?.get(id)?.state.state === 'failed')
    .map(({ hostname }) => hostname)
  return (
    <ClusterContext value={store}>
      <div className={classes.inlineRow}>
        {hostnames.length > 0 && (
          <StatusLabel status="warn">Swarmdeck cannot connect to {formatList(hostnames, 3)}</StatusLabel>
        )}
        <ConnectNodesButton connectionId={connectionId} size="xs" hidden={hostnames.length === 0} />
      </div>
    </ClusterContext>
  )
}
