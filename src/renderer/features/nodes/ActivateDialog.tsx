// A dialog that activates nodes and then offers to rebalance services. The offer is a notification instead of
// a second dialog, which would open under the pointer and could be confirmed by accident.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { unevenServices } from '#shared/swarm/unbalancedServices.ts'
import { useClusterSnapshots, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { RebalanceDialog } from './RebalanceDialog.tsx'
import { useNodeActionTitle } from './useNodeActionTitle.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type AvailabilityAction = Extract<ActionInput, { readonly kind: 'node.availability' }>

export interface ActivateDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly actions: readonly [AvailabilityAction, ...AvailabilityAction[]]
}

export function ActivateDialog({ actions: requested, ...common }: ActivateDialogProps) {
  const [actions, setActions] = useState(requested)
  const title = useNodeActionTitle(common.connectionId, actions)
  const state = useClusterSnapshots().find(({ connection }) => connection.id === common.connectionId)
  const onAccepted = () => {
    common.onClose()
    const services = state === undefined ? [] : findUnbalancedServices(state, requested)
    if (services.length > 0) offerRebalance(common.connectionId, services, requested.length)
  }
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={title}
      provisional={title}
      onAccepted={onAccepted}
      onRecheck={() => setActions(withoutPreconditions(actions))}
    />
  )
}

function offerRebalance(connectionId: string, services: readonly string[], nodes: number): void {
  const id = `rebalance ${connectionId}`
  const rebalance = () => {
    notifications.hide(id)
    openDialog('Rebalance', ({ close, setTitle }) => (
      <RebalanceDialog
        connectionId={connectionId}
        action={{ kind: 'cluster.rebalance', services: [...services] }}
        onTitle={setTitle}
        onClose={close}
      />
    ))
  }
  notifications.hide(id)
  notifications.show({
    id,
    title: nodes === 1 ? 'The node accepts tasks again' : 'The nodes accept tasks again',
    message: (
      <>
        <p>Tasks that moved to other nodes will stay there until you restart their service.</p>
        <Button size="xs" variant="default" mt={8} onClick={rebalance}>
          Rebalance {services.length === 1 ? services[0] : `${services.length} services`}…
        </Button>
      </>
    ),
    autoClose: 30_000,
  })
}

/**
 * Returns the names of the services whose tasks are spread unevenly. The nodes in `actions` count as active,
 * even if the cluster state does not show their activation yet.
 */
function findUnbalancedServices(
  state: ClusterSnapshot,
  actions: readonly AvailabilityAction[],
): readonly string[] {
  const activated = new Set(actions.map((each) => each.node))
  const nodes = state.nodes.map((node) =>
    activated.has(node.id) || activated.has(node.hostname)
      ? { ...node, availability: 'active' as const }
      : node,
  )
  const tasks = [...state.tasksByService.values()].flat()
  return unevenServices(nodes, state.services, tasks).map(({ service }) => service.name)
}
