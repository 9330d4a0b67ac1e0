// Promotes or demotes a node.
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type ChangeRoleAction = Extract<ActionInput, { readonly kind: 'node.role' }>

export interface RoleDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: ChangeRoleAction
}

export function RoleDialog({ action: requested, ...common }: RoleDialogProps) {
  const [actions, setActions] = useState<readonly [ChangeRoleAction]>([requested])
  const title = useNodeActionTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      onRecheck={() => setActions([withoutPreconditions(actions)[0]])}
    />
  )
}
