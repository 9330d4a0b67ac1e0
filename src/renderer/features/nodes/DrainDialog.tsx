import { Switch } from '@mantine/core'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { withBulkNodeIds } from './withBulkNodeIds.ts'
import { PlacementTable } from './PlacementTable.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'

type Drain = Extract<ActionInput, { readonly kind: 'node.drain' }>

export interface DrainDialogProps {
  readonly connectionId: string
  readonly actions: readonly [Drain, ...Drain[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function DrainDialog({ actions: requested, ...common }: DrainDialogProps) {
  const [baseActions, setBaseActions] = useState(requested)
  const [scaleUpFirst, setScaleUpFirst] = useState(requested[0].scaleUpFirst ?? false)
  const actions = useMemo<readonly [Drain, ...Drain[]]>(() => {
    const [first, ...rest] = withBulkNodeIds(baseActions)
    return [{ ...first, scaleUpFirst }, ...rest.map((each) => ({ ...each, scaleUpFirst }))]
  }, [baseActions, scaleUpFirst])
  const title = useNodeActionTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      onRecheck={() => setBaseActions(withoutPreconditions(baseActions))}
    >
      {({ preview }) => (
        <>
          <PlacementTable placements={preview?.places ?? []} />
          {preview !== null && (preview.places ?? []).length > 0 && (
            <Switch
              label="Start a second task first"
              description="Avoids downtime for services that run only on this node. The extra task is removed after the drain."
              checked={scaleUpFirst}
              onChange={(event) => setScaleUpFirst(event.currentTarget.checked)}
            />
          )}
        </>
      )}
    </ActionForm>
  )
}
