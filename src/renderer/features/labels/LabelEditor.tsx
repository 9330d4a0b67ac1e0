import { Button } from '@mantine/core'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { KeyValueEditor } from '#ui/form/KeyValueEditor.tsx'
import typography from '#ui/typography.module.css'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { labelErrors, labelsOf, sameLabels, type Labels } from './labelPairs.ts'
import { useLabelEdit } from './useLabelEdit.ts'
import classes from './LabelEditor.module.css'

interface LabelEditorProps {
  readonly current: Labels
  readonly onSave: (labels: Labels, from: Labels) => void
}

export function LabelEditor({ current, onSave }: LabelEditorProps) {
  const blocked = useDisabledReason()
  const { pairs, from, edited, change, discard } = useLabelEdit(current)
  const errors = labelErrors(pairs)
  const labels = labelsOf(pairs)
  const isSame = sameLabels(labels, from)
  const hasErrors = Object.keys(errors).length > 0
  const disabledReason = hasErrors ? 'Fix the invalid labels first' : isSame ? 'No changes to save' : null
  return (
    <>
      <KeyValueEditor
        noun="label"
        pairs={pairs}
        onChange={change}
        errors={errors}
        disabled={blocked !== null}
      />
      <div className={classes.buttons}>
        <DisabledReason reason={blocked ?? disabledReason}>
          <Button variant="default" onClick={() => onSave(labels, from)}>
            Save labels…
          </Button>
        </DisabledReason>
        {blocked !== null && <span className={typography.small}>{blocked}</span>}
        {edited && !sameLabels(labels, current) && (
          <Button variant="subtle" color="gray" onClick={discard}>
            Undo changes
          </Button>
        )}
      </div>
    </>
  )
}
