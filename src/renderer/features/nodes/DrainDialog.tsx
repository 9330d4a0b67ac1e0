import { Switch } from '@mantine/core'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutFrom } from '../actions/withoutFrom.ts'
import { goingTogether } from './goingTogether.ts'
import { PlacesTable } from './PlacesTable.tsx'
import { useNamedTitle } from './useNamedTitle.ts'

type Drain = Extract<ActionInput, { readonly kind: 'node.drain' }>

export interface DrainDialogProps {
  readonly connectionId: string
  readonly actions: readonly [Drain, ...Drain[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function DrainDialog({ actions: asked, ...common }: DrainDialogProps) {
  const [wanted, setWanted] = useState(asked)
  const [scaleUpFirst, setScaleUpFirst] = useState(asked[0].scaleUpFirst ?? false)
  const actions = useMemo<readonly [Drain, ...Drain[]]>(() => {
    const [first, ...rest] = goingTogether(wanted)
    return [{ ...first, scaleUpFirst }, ...rest.map((each) => ({ ...each, scaleUpFirst }))]
  }, [wanted, scaleUpFirst])
  const title = useNamedTitle(common.connectionId, actions)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      hasField={false}
      onLookAgain={() => setWanted(withoutFrom(wanted))}
    >
      {({ preview }) => (
        <>
          <PlacesTable places={preview?.places ?? []} />
          {preview !== null && (preview.places ?? []).length > 0 && (
            <Switch
              label="Start a second task first"
              description="Keeps services that run only on this node available. The extra task is removed after the drain."
              checked={scaleUpFirst}
              onChange={(event) => setScaleUpFirst(event.currentTarget.checked)}
            />
          )}
        </>
      )}
    </ActionForm>
  )
}
