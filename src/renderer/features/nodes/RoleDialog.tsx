// Promotes or demotes a node. Breaking the quorum requires checking a box and typing the node's name.
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutFrom } from '../actions/withoutFrom.ts'
import { forceChoice } from './ForceChoice.tsx'
import { useNamedTitle } from './useNamedTitle.ts'

type ChangeRole = Extract<ActionInput, { readonly kind: 'node.role' }>

export interface RoleDialogProps {
  readonly connectionId: string
  readonly action: ChangeRole
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function RoleDialog({ action: asked, ...common }: RoleDialogProps) {
  const [wanted, setWanted] = useState(asked)
  const [force, setForce] = useState(asked.force ?? false)
  const actions = useMemo<readonly [ChangeRole]>(() => [{ ...wanted, force }], [wanted, force])
  const choice = forceChoice({
    force,
    onChange: setForce,
    label: `${asked.role === 'manager' ? 'Promote' : 'Demote'} anyway`,
    consequence: 'The swarm may become unable to accept any changes.',
  })
  const title = useNamedTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      onLookAgain={() => setWanted(withoutFrom([wanted])[0])}
      afterRefusal={choice.afterRefusal}
    >
      {({ refusal }) => choice.among(refusal)}
    </ActionForm>
  )
}
