// Edits node labels. Engine labels are read-only, because they can be changed only on the node itself.
import { Button } from '@mantine/core'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { KeyValueEditor } from '../../ui/KeyValueEditor.tsx'
import typography from '../../ui/typography.module.css'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { labelErrors, labelsOf, sameLabels } from './labelPairs.ts'
import { labelList } from './nodeWords.ts'
import { useLabelEdit } from './useLabelEdit.ts'
import classes from './NodePage.module.css'

export function NodeLabels({ node }: { readonly node: SwarmNode }) {
  const act = useAct()
  const blocked = useBlocked()
  const { pairs, from, edited, change, discard } = useLabelEdit(node.labels)
  const errors = labelErrors(pairs)
  const wanted = labelsOf(pairs)
  const isSame = sameLabels(wanted, from)
  const isWrong = Object.keys(errors).length > 0
  const unfit = isSame && !isWrong ? 'No changes to save' : isWrong ? 'Fix the invalid labels first' : null
  const save = () => act({ kind: 'node.labels', node: node.id, labels: wanted, from })
  return (
    <div className={classes.labels}>
      <section className={classes.section}>
        <h2>Node labels</h2>
        <p>Use them in placement constraints as node.labels.key==value.</p>
        <KeyValueEditor
          noun="label"
          pairs={pairs}
          onChange={change}
          errors={errors}
          disabled={blocked !== null}
        />
        <div className={classes.actions}>
          <DisabledReason reason={blocked ?? unfit}>
            <Button onClick={save}>Save labels…</Button>
          </DisabledReason>
          {blocked !== null && <span className={typography.small}>{blocked}</span>}
          {edited && !sameLabels(wanted, node.labels) && (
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
            These are set in the Docker daemon configuration on the node. Constraints refer to them as
            engine.labels.
          </p>
          <ul className={classes.fixed}>
            {labelList(node.engineLabels).map((label) => (
              <li key={label}>{label}</li>
            ))}
          </ul>
        </section>
      )}
    </div>
  )
}
