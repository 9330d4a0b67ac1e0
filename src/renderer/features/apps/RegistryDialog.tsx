// Dialog for setting up the built-in registry.
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { DataNodeField, type NodeChoice } from '../stacks/templates/DataNodeField.tsx'

/** @param choices sorted by free disk space, largest first */
export const openRegistryDialog = (connectionId: string, choices: readonly NodeChoice[]): void =>
  openDialog(
    'Set up a registry',
    (control) => <RegistryDialog connectionId={connectionId} choices={choices} control={control} />,
    560,
  )

interface RegistryDialogProps {
  readonly connectionId: string
  readonly choices: readonly NodeChoice[]
  readonly control: DialogControl
}

function RegistryDialog({ connectionId, choices, control }: RegistryDialogProps) {
  const [node, setNode] = useState(choices[0]?.hostname ?? '')
  const actions = useMemo<readonly [ActionInput]>(() => [{ kind: 'app.registry', node }], [node])
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onClose={control.close}
      confirm="Set up registry"
      isReady={node !== ''}
    >
      <DataNodeField label="Node for the images" choices={choices} value={node} onChange={setNode} />
    </ActionForm>
  )
}
