// Promotes or demotes a node. If the change would break quorum, the user must check a box and type the
// node's name.
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { createForceSlots } from './ForceCheckbox.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type ChangeRoleAction = Extract<ActionInput, { readonly kind: 'node.role' }>

export interface RoleDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: ChangeRoleAction
}

export function RoleDialog({ action: requested, ...common }: RoleDialogProps) {
  const [baseAction, setBaseAction] = useState(requested)
  const form = useFormState({ initial: { force: requested.force ?? false } })
  const { force } = form.values
  const actions = useMemo<readonly [ChangeRoleAction]>(() => [{ ...baseAction, force }], [baseAction, force])
  const forceSlots = createForceSlots({
    force,
    onChange: form.field('force').onChange,
    label: `${requested.role === 'manager' ? 'Promote' : 'Demote'} anyway`,
    consequence: 'The swarm may become unable to accept any changes.',
  })
  const title = useNodeActionTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      onRecheck={() => setBaseAction(withoutPreconditions([baseAction])[0])}
      afterError={forceSlots.afterError}
    >
      {({ refusal }) => forceSlots.inForm(refusal)}
    </ActionForm>
  )
}
