// Gives the always-on host access to a node. That requires this computer to have access first.
import type { ActionOf } from '#shared/actions/index.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { ConnectNodesButton } from '../nodeConnections/ConnectNodesButton.tsx'
import { useNodeConnections } from '../nodeConnections/useNodeConnections.ts'

interface GiveAccessButtonProps {
  readonly action: ActionOf<'alwaysOn.authorize'>
  readonly label: string
}

export function GiveAccessButton({ action, label }: GiveAccessButtonProps) {
  const connectionId = useConnectionId()
  const link = useNodeConnections(connectionId).links?.get(action.node)
  const isUnconnected = link !== undefined && link.state.state !== 'ready'
  return (
    <>
      <ConnectNodesButton connectionId={connectionId} size="xs" hidden={!isUnconnected} />
      {!isUnconnected && (
        <ActionButton action={action} size="xs">
          {label}
        </ActionButton>
      )}
    </>
  )
}
