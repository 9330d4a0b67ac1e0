// A node's labels, its direct connection, and the system information that was read over that connection.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { pluginFacts } from './formatSystemInfo.ts'
import { NodeConnectionPanel } from './NodeConnectionPanel.tsx'
import { NodeLabels } from './NodeLabels.tsx'
import { SystemInfoPanel } from './SystemInfoPanel.tsx'
import type { NodeConnections } from '../nodeConnections/useNodeConnections.ts'
import classes from './NodeDetails.module.css'
import { useHasServers } from '#api/clusterHooks.ts'

export interface NodeDetailsProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly links: NodeConnections
}

export function NodeDetails(props: NodeDetailsProps) {
  return (
    <div className={classes.page}>
      <NodeLabels node={props.node} />
      <MachineSections {...props} />
      <NodePlugins node={props.node} />
    </div>
  )
}

function MachineSections({ connectionId, node, links: { links, error } }: NodeDetailsProps) {
  const hasServers = useHasServers()
  const link = links?.get(node.id)
  if (link === undefined) {
    if (error !== null) return <ErrorNotice error={error} title="Could not load the node connections." />
    if (links === null) return <LoadingRows label="Loading connections" />
    return (
      <EmptyState title={`No connection details for ${node.hostname} yet`}>
        The details appear as soon as Swarmdeck has loaded the swarm’s node list.
      </EmptyState>
    )
  }
  return (
    <>
      {hasServers && <NodeConnectionPanel connectionId={connectionId} node={node} link={link} />}
      <SystemInfoPanel connectionId={connectionId} node={node} link={link} />
    </>
  )
}

/**
 * Lists the node's volume, network and log plugins. The manager reports these, so no node connection is
 * needed.
 */
function NodePlugins({ node }: { readonly node: SwarmNode }) {
  const facts = pluginFacts(node.plugins)
  return (
    <section className={classes.section} aria-labelledby="node-plugins">
      <h2 id="node-plugins">Plugins</h2>
      <p>
        Drivers available to services on this node. A task cannot start if its volume or network driver is
        missing.
      </p>
      {facts.length === 0 ? <p>Docker reports no plugins.</p> : <DescriptionList facts={facts} />}
    </section>
  )
}
