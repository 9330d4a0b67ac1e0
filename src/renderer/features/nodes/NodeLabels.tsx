// Edits node labels. Engine labels are read-only, because they can be changed only on the node itself.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { formatLabels } from '../nodeConnections/nodeHelpers.ts'
import classes from './NodePage.module.css'
import { LabelEditor } from '../labels/LabelEditor.tsx'

export function NodeLabels({ node }: { readonly node: SwarmNode }) {
  const act = useActionDialog()
  return (
    <div className={classes.labels}>
      <section className={classes.section}>
        <h2>Node labels</h2>
        <p>Use node labels in placement constraints, such as “node.labels.key==value”.</p>
        <LabelEditor
          current={node.labels}
          onSave={(labels, from) => act({ kind: 'node.labels', node: node.id, labels, from })}
        />
      </section>
      {Object.keys(node.engineLabels).length > 0 && (
        <section className={classes.section}>
          <h2>Engine labels</h2>
          <p>
            Engine labels are set in the Docker daemon configuration on the node. Constraints refer to them as
            engine.labels.
          </p>
          <ul className={classes.fixed}>
            {formatLabels(node.engineLabels).map((label) => (
              <li key={label}>{label}</li>
            ))}
          </ul>
        </section>
      )}
    </div>
  )
}
