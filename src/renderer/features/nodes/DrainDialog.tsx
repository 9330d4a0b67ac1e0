import { Switch } from '@mantine/core'
import { useMemo, useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { MoveAllField, useDataOnNodes } from './MoveAllField.tsx'
import { withSelectedNodes } from './withSelectedNodes.ts'
import { DrainPlacementTable } from './DrainPlacementTable.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type DrainAction = Extract<ActionInput, { readonly kind: 'node.drain' }>

export interface DrainDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly actions: readonly [DrainAction, ...DrainAction[]]
}

export function DrainDialog({ actions: requested, ...common }: DrainDialogProps) {
  const [baseActions, setBaseActions] = useState(requested)
  const form = useFormState({
    initial: { scaleUpFirst: requested[0].scaleUpFirst ?? false, moveTo: requested[0].moveTo },
  })
  const { scaleUpFirst, moveTo } = form.values
  const actions = useMemo<readonly [DrainAction, ...DrainAction[]]>(() => {
    const [first, ...rest] = withSelectedNodes(baseActions)
    return [{ ...first, scaleUpFirst, moveTo }, ...rest.map((each) => ({ ...each, scaleUpFirst }))]
  }, [baseActions, scaleUpFirst, moveTo])
  const title = useNodeActionTitle(common.connectionId, actions)
  const [isScheduled, setScheduled] = useState(false)
  const nodes = actions.map(({ node }) => node)
  const { hasData, isMoving, targets } = useDataOnNodes(common.connectionId, nodes)
  const offersMoves = (hasData || moveTo !== undefined) && !isScheduled
  const hasField = offersMoves && nodes.length === 1
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={hasField}
      {...(isMoving && !isScheduled && { isConsentMissing: true })}
      onLater={setScheduled}
      renderDetails={({ preview }) => <DrainPlacementTable placements={preview?.places ?? []} />}
      onRecheck={() => setBaseActions(withoutPreconditions(baseActions))}
    >
      {({ preview, isPending }) => (
        <>
          {hasField && (
            <MoveAllField targets={targets} value={moveTo} onChange={(node) => form.set({ moveTo: node })} />
          )}
          {isPending && moveTo !== undefined && <span role="status">Checking each move…</span>}
          {offersMoves && !hasField && <span>To move the data too, drain one node at a time.</span>}
          {preview?.places?.some(({ fate }) => fate === 'moves' || fate === 'partly') === true && (
            <Switch label="Start a second task first to avoid downtime" {...form.checkbox('scaleUpFirst')} />
          )}
          {isMoving && !isScheduled && <span>You can start the drain when every move has finished.</span>}
        </>
      )}
    </ActionForm>
  )
}
