import { Switch } from '@mantine/core'
import { useDidUpdate } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { MoveDialog } from '../services/MoveDialog.tsx'
import { MoveDataBeforeDrain, useDrainMoves } from './MoveDataBeforeDrain.tsx'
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
  const form = useFormState({ initial: { scaleUpFirst: requested[0].scaleUpFirst ?? false } })
  const { scaleUpFirst } = form.values
  const actions = useMemo<readonly [DrainAction, ...DrainAction[]]>(() => {
    const [first, ...rest] = withSelectedNodes(baseActions)
    return [{ ...first, scaleUpFirst }, ...rest.map((each) => ({ ...each, scaleUpFirst }))]
  }, [baseActions, scaleUpFirst])
  const title = useNodeActionTitle(common.connectionId, actions)
  const [isScheduled, setScheduled] = useState(false)
  const [serviceToMove, setServiceToMove] = useState<string | null>(null)
  const [startedMoves, setStartedMoves] = useState<readonly Operation[]>([])
  const nodes = actions.map(({ node }) => node)
  const moves = useDrainMoves(common.connectionId, nodes, startedMoves)
  // Switching between the drain form and the move form removes the focused button. The dialog sets the focus
  // only when it opens, so focus the new form here.
  useDidUpdate(
    () => document.querySelector<HTMLElement>('[role="dialog"] [data-autofocus]')?.focus(),
    [serviceToMove],
  )
  if (serviceToMove !== null) {
    return (
      <MoveDialog
        {...common}
        action={{ kind: 'service.move', service: serviceToMove, node: '' }}
        draining={nodes}
        onClose={() => setServiceToMove(null)}
        onAccepted={(operations) => {
          const others = startedMoves.filter(({ target }) => target.name !== serviceToMove)
          setStartedMoves([...others, ...operations])
          setServiceToMove(null)
        }}
      />
    )
  }
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      isConsentMissing={moves.isRunning && !isScheduled}
      onLater={setScheduled}
      renderDetails={({ preview }) => <DrainPlacementTable placements={preview?.places ?? []} />}
      onRecheck={() => setBaseActions(withoutPreconditions(baseActions))}
    >
      {({ preview }) => (
        <>
          {preview?.places?.some(({ fate }) => fate === 'moves' || fate === 'partly') === true && (
            <Switch label="Start a second task first to avoid downtime" {...form.checkbox('scaleUpFirst')} />
          )}
          {!isScheduled && <MoveDataBeforeDrain {...moves} onMove={setServiceToMove} />}
        </>
      )}
    </ActionForm>
  )
}
