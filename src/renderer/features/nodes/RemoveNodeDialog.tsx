// Removes nodes from the swarm. Offers a forced removal if a node cannot be reached.
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { forceChoice } from './ForceChoice.tsx'
import { goingTogether } from './goingTogether.ts'
import { PlacesTable } from './PlacesTable.tsx'
import { useNamedTitle } from './useNamedTitle.ts'

type Remove = Extract<ActionInput, { readonly kind: 'node.remove' }>

export interface RemoveNodeDialogProps {
  readonly connectionId: string
  readonly actions: readonly [Remove, ...Remove[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function RemoveNodeDialog({ actions: asked, ...common }: RemoveNodeDialogProps) {
  const [force, setForce] = useState(asked[0].force ?? false)
  const actions = useMemo<readonly [Remove, ...Remove[]]>(() => {
    const [first, ...rest] = goingTogether(asked)
    return [{ ...first, force }, ...rest.map((each) => ({ ...each, force }))]
  }, [asked, force])
  const choice = forceChoice({
    force,
    onChange: setForce,
    label: 'Remove it by force',
    consequence: 'The node is removed from the swarm, but still considers itself a member.',
  })
  const title = useNamedTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      afterRefusal={choice.afterRefusal}
    >
      {({ preview, refusal }) => (
        <>
          <PlacesTable places={preview?.places ?? []} folded />
          {choice.among(refusal)}
        </>
      )}
    </ActionForm>
  )
}
