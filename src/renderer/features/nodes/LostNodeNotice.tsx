// Offers to restore the data of a node that is down.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isWaitingForNode } from '#shared/swarm/lostNode.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { formatList } from '#ui/format.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import classes from '../actions/HealthProblemNotice.module.css'
import { replaces } from '#shared/swarm/nodeIdentity.ts'

export function LostNodeNotice({ node }: { readonly node: SwarmNode }) {
  const { services, nodes } = useCluster()
  // The finding about the old entry has the remedy.
  if (nodes.some((each) => replaces(each, node))) return null
  const affected = services.filter((service) => isWaitingForNode(service, node))
  if (affected.length === 0) return null
  return (
    <div className={classes.notice}>
      <AttentionNotice
        tone="warn"
        title={`Data for ${formatList(
          affected.map(({ name }) => name),
          3,
        )} is unavailable`}
        actions={
          <ActionButton action={{ kind: 'cluster.rebuild', scope: { kind: 'node', node: node.id } }}>
            Restore everything from {node.hostname}…
          </ActionButton>
        }
      >
        If you can start {node.hostname} again, do that first, because its volumes have the latest data.
        Otherwise, restore the newest backups on another node.
      </AttentionNotice>
    </div>
  )
}
