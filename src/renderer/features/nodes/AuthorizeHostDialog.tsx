// Gives the always-on host access to a node. That requires this computer to have access first.
import { Text } from '@mantine/core'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'
import { ConnectNodesButton } from '../nodeConnections/ConnectNodesButton.tsx'
import { useUnconnectedNodes } from '../nodeConnections/useNodeConnections.ts'

interface AuthorizeHostDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: ActionOf<'alwaysOn.authorize'>
}

export function AuthorizeHostDialog({ action, ...props }: AuthorizeHostDialogProps) {
  const unconnected = useUnconnectedNodes().find(({ id }) => id === action.node)
  return (
    <ActionForm
      {...props}
      actions={[action]}
      provisional="Give the always-on host access"
      confirm="Give access"
    >
      {unconnected && <Text>First connect this computer to {unconnected.hostname}.</Text>}
      <ConnectNodesButton connectionId={props.connectionId} hidden={unconnected === undefined} />
    </ActionForm>
  )
}
