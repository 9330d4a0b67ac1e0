// Each row requests the available package updates for its own node, so only the nodes on screen are
// checked.
import { useQuery } from '@tanstack/react-query'
import { UNSUPPORTED_REASON } from '#shared/model/nodeUpdates.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { nodeUpdatesQuery } from '#api/queries.ts'
import { Dash, UnknownValue } from '#ui/Dash.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'

const MAX_LISTED_PACKAGES = 20

export function UpdatesCell({ nodeId }: { readonly nodeId: string }) {
  const { data, error } = useQuery(nodeUpdatesQuery(useClient(), useConnectionId(), nodeId))
  if (data === undefined)
    return error === null ? <Dash label="checking for updates" /> : <UnknownValue reason={error.message} />
  if (data.pending === null)
    return <UnknownValue reason={data.error?.message ?? `Not supported: ${UNSUPPORTED_REASON}.`} />
  const { packages, rebootRequired, incomplete } = data.pending
  if (incomplete) return <StatusLabel status="bad">Incomplete</StatusLabel>
  if (packages.length === 0) {
    if (rebootRequired) return <StatusLabel status="warn">Reboot required</StatusLabel>
    return <span title="According to the package lists that the node last downloaded">No updates found</span>
  }
  const security = packages.filter((each) => each.security).length
  const count = security === 0 ? `${packages.length}` : `${packages.length} (${security} security)`
  const lines = [
    ...(rebootRequired ? ['Reboot required'] : []),
    ...packages.slice(0, MAX_LISTED_PACKAGES).map(({ name, version }) => `${name} ${version}`),
    ...(packages.length > MAX_LISTED_PACKAGES ? ['…'] : []),
  ]
  return (
    <span title={lines.join('\n')}>
      <StatusLabel status={security > 0 || rebootRequired ? 'warn' : 'idle'}>
        {rebootRequired ? `Reboot, ${count}` : count}
      </StatusLabel>
    </span>
  )
}
