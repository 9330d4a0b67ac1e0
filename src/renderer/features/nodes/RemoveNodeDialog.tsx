// Removes nodes from the swarm.
import { useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withSelectedNodes } from './withSelectedNodes.ts'
import { DrainPlacementTable } from './DrainPlacementTable.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type RemoveNodeAction = Extract<ActionInput, { readonly kind: 'node.remove' }>

export interface RemoveNodeDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly actions: readonly [RemoveNodeAction, ...RemoveNodeAction[]]
}

export function RemoveNodeDialog({ actions: requested, ...common }: RemoveNodeDialogProps) {
  const actions = useMemo(() => withSelectedNodes(requested), [requested])
  const title = useNodeActionTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      renderDetails={({ preview }) => <DrainPlacementTable placements={preview?.places ?? []} />}
    />
  )
}
