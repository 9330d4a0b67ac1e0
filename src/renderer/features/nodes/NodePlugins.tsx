// Lists the node's volume, network and log plugins. The manager reports these, so no node connection is needed.
import type { SwarmNode } from '../../../shared/model/node.ts'
import { FactList } from '../../ui/FactList.tsx'
import { pluginFacts } from './machineFacts.ts'
import classes from './MachineTab.module.css'

export function NodePlugins({ node }: { readonly node: SwarmNode }) {
  const facts = pluginFacts(node.plugins)
  return (
    <section className={classes.section} aria-labelledby="node-plugins">
      <h2 id="node-plugins">Plugins</h2>
      <p>
        Drivers available to services on this node. A task cannot start if its volume or network driver is
        missing.
      </p>
      {facts.length === 0 ? <p>Docker reports no plugins.</p> : <FactList facts={facts} />}
    </section>
  )
}
