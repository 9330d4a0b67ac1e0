// Removes nodes from the swarm. Offers a forced removal if a node cannot be reached.
import { useMemo } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { createForceSlots } from './ForceCheckbox.tsx'
import { withSelectedNodes } from './withSelectedNodes.ts'
import { DrainPlacementTable } from './DrainPlacementTable.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type RemoveNodeAction = Extract<ActionInput, { readonly kind: 'node.remove' }>

export interface RemoveNodeDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly actions: readonly [RemoveNodeAction, ...RemoveNodeAction[]]
}

export function RemoveNodeDialog({ actions: requested, ...common }: RemoveNodeDialogProps) {
  const form = useFormState({ initial: { force: requested[0].force ?? false } })
  const { force } = form.values
  const actions = useMemo<readonly [RemoveNodeAction, ...RemoveNodeAction[]]>(() => {
    const [first, ...rest] = withSelectedNodes(requested)
    return [{ ...first, force }, ...rest.map((each) => ({ ...each, force }))]
  }, [requested, force])
  const forceSlots = createForceSlots({
    force,
    onChange: form.field('force').onChange,
    label: 'Remove it by force',
    consequence: 'The node will be removed from the swarm, but will still consider itself a member.',
  })
  const title = useNodeActionTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      afterError={forceSlots.afterError}
      renderDetails={({ preview }) => <DrainPlacementTable placements={preview?.places ?? []} />}
    >
      {({ refusal }) => forceSlots.inForm(refusal)}
    </ActionForm>
  )
}
