import { Checkbox, TextInput } from '@mantine/core'
import { allNodes } from '#shared/actions/images.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import classes from './FreeSpace.module.css'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

export interface PullDialogProps extends Omit<ActionDialogProps, 'actions'> {
  /** The initial value of the Image field. */
  readonly image?: string
  /** The nodes that the image can be pulled to. All reachable nodes are selected by default. */
  readonly nodes: readonly NodeReadStatus[]
}

export function PullDialog({ image: initialImage = '', nodes, ...common }: PullDialogProps) {
  const form = useFormState({
    initial: {
      image: initialImage,
      chosen: nodes.flatMap(({ nodeId, state }) => (state === 'read' ? [nodeId] : [])),
    },
    validate: ({ image, chosen }) =>
      validateAction({
        kind: 'image.pull',
        image,
        nodes: chosen.length > 0 && chosen.length === nodes.length ? [allNodes] : chosen,
      }),
    quietIfEmpty: ['image'],
  })
  return (
    <DraftActionForm
      {...common}
      action={form.data ?? { kind: 'image.pull', image: '', nodes: [] }}
      confirm="Pull image"
      provisional="Pull an image"
      isReady={form.isValid}
    >
      <TextInput
        label="Image"
        placeholder="nginx:stable"
        {...form.text('image')}
        {...plainText}
        data-autofocus
      />
      <Checkbox.Group label="Nodes" {...form.field('chosen')}>
        <div className={classes.choices}>
          {nodes.map(({ nodeId, hostname }) => (
            <Checkbox key={nodeId} value={nodeId} label={hostname} />
          ))}
        </div>
      </Checkbox.Group>
    </DraftActionForm>
  )
}
