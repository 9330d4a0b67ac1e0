// Edits node labels. Engine labels are read-only, because they can be changed only on the node itself.
import { Button } from '@mantine/core'
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { KeyValueEditor } from '../../ui/form/KeyValueEditor.tsx'
import typography from '../../ui/typography.module.css'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { labelErrors, labelsOf, sameLabels } from '../labels/labelPairs.ts'
import { formatLabels } from '../nodeConnections/nodeHelpers.ts'
import { useLabelEdit } from '../labels/useLabelEdit.ts'
import classes from './NodePage.module.css'

export function NodeLabels({ node }: { readonly node: SwarmNode }) {
  const act = useActionDialog()
  const blocked = useDisabledReason()
  const { pairs, from, edited, change, discard } = useLabelEdit(node.labels)
  const errors = labelErrors(pairs)
  const editedLabels = labelsOf(pairs)
  const isSame = sameLabels(editedLabels, from)
  const hasErrors = Object.keys(errors).length > 0
  const disabledReason =
    isSame && !hasErrors ? 'No changes to save' : hasErrors ? 'Fix the invalid labels first' : null
  const save = () => act({ kind: 'node.labels', node: node.id, labels: editedLabels, from })
  return (
    <div className={classes.labels}>
      <section className={classes.section}>
        <h2>Node labels</h2>
        <p>Use node labels in placement constraints, such as “node.labels.key==value”.</p>
        <KeyValueEditor
          noun="label"
          pairs={pairs}
          onChange={change}
          errors={errors}
          disabled={blocked !== null}
        />
        <div className={classes.actions}>
          <DisabledReason reason={blocked ?? disabledReason}>
            <Button onClick={save}>Save labels…</Button>
          </DisabledReason>
          {blocked !== null && <span className={typography.small}>{blocked}</span>}
          {edited && !sameLabels(editedLabels, node.labels) && (
            <Button variant="subtle" color="gray" onClick={discard}>
              Undo changes
            </Button>
          )}
        </div>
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
