// Pages use this hook to open the dialog that previews, confirms and runs an action.
import { useCallback, useContext, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { ClusterContext } from '../../api/clusterHooks.ts'
import { openDialog } from '../../ui/openDialog.tsx'
import { RebuildForm } from '../backups/clusterRebuild/RebuildForm.tsx'
import { ActivateDialog } from '../nodes/ActivateDialog.tsx'
import { UpdateNodesDialog } from '../nodeUpdates/UpdateNodesDialog.tsx'
import { InstallKeyDialog } from '../exposureReview/InstallKeyDialog.tsx'
import { DrainDialog } from '../nodes/DrainDialog.tsx'
import { RestrictPortsDialog } from '../nodes/network/RestrictPortsDialog.tsx'
import { RebalanceDialog } from '../nodes/RebalanceDialog.tsx'
import { RemoveNodeDialog } from '../nodes/RemoveNodeDialog.tsx'
import { RoleDialog } from '../nodes/RoleDialog.tsx'
import { MoveDialog } from '../services/MoveDialog.tsx'
import { ExecDialog } from '../terminals/ExecDialog.tsx'
import { ActionForm } from './ActionForm.tsx'
import { ChangeImageDialog } from './ChangeImageDialog.tsx'
import { RemoveWithVolumesDialog } from './RemoveWithVolumesDialog.tsx'
import { RollbackDialog } from './RollbackDialog.tsx'
import { ScaleDialog } from './ScaleDialog.tsx'
import { provisionalTitle } from './actionLabels.ts'
import { withoutPreconditions } from './withoutPreconditions.ts'

/**
 * Returns a function that opens the dialog for one action, or for several actions of the same kind.
 *
 * In a scale or image action, set both the new value and `from` to the service's current value. The user
 * edits the new value, and `from` detects concurrent changes.
 * @param connectionId defaults to the current cluster
 */
export function useActionDialog(
  connectionId?: string,
): (action: ActionInput | readonly ActionInput[]) => void {
  const store = useContext(ClusterContext)
  return useCallback(
    (input) => {
      const actions = isList(input) ? input : [input]
      const id = connectionId ?? store?.get().connection.id
      if (id === undefined) throw new AppError('internal', 'An action was requested outside a cluster.')
      const [first] = actions
      if (first !== undefined) openActionDialog(id, [first, ...actions.slice(1)])
    },
    [connectionId, store],
  )
}

const isList = (input: ActionInput | readonly ActionInput[]): input is readonly ActionInput[] =>
  Array.isArray(input)

function openActionDialog(connectionId: string, actions: readonly [ActionInput, ...ActionInput[]]): void {
  openDialog(provisionalTitle(actions), ({ close, setTitle }) => (
    <ActionDialog connectionId={connectionId} actions={actions} onTitle={setTitle} onClose={close} />
  ))
}

export interface ActionDialogProps {
  readonly connectionId: string
  readonly actions: readonly [ActionInput, ...ActionInput[]]
  /** Called with the dialog's title when the preview of the action has loaded. */
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function ActionDialog({ connectionId, actions, onTitle, onClose }: ActionDialogProps) {
  const [first, ...rest] = actions
  const common = { connectionId, onTitle, onClose }
  if (first.kind === 'service.scale') {
    const others = rest.filter((each) => each.kind === 'service.scale')
    return <ScaleDialog {...common} actions={[first, ...others]} />
  }
  if (first.kind === 'service.image') {
    const others = rest.filter((each) => each.kind === 'service.image')
    return <ChangeImageDialog {...common} actions={[first, ...others]} />
  }
  if (first.kind === 'service.exec' && rest.length === 0) return <ExecDialog {...common} action={first} />
  if (first.kind === 'service.move' && rest.length === 0) return <MoveDialog {...common} action={first} />
  if (first.kind === 'service.rollback' && rest.length === 0) {
    return <RollbackDialog {...common} action={first} />
  }
  if (first.kind === 'node.role' && rest.length === 0) return <RoleDialog {...common} action={first} />
  if (first.kind === 'cluster.rebuild') return <RebuildForm {...common} scope={first.scope} />
  if (first.kind === 'cluster.rebalance' && rest.length === 0) {
    return <RebalanceDialog {...common} action={first} />
  }
  if ((first.kind === 'stack.remove' || first.kind === 'app.remove') && rest.length === 0) {
    return <RemoveWithVolumesDialog {...common} action={first} />
  }
  if (first.kind === 'node.update') return <UpdateNodesDialog {...common} action={first} />
  if (first.kind === 'cluster.restrictPorts') return <RestrictPortsDialog {...common} action={first} />
  if (first.kind === 'cluster.installSshKey') return <InstallKeyDialog {...common} action={first} />
  if (first.kind === 'node.drain') {
    return <DrainDialog {...common} actions={[first, ...rest.filter((each) => each.kind === first.kind)]} />
  }
  if (first.kind === 'node.remove') {
    return (
      <RemoveNodeDialog {...common} actions={[first, ...rest.filter((each) => each.kind === first.kind)]} />
    )
  }
  if (first.kind === 'node.availability' && first.availability === 'active') {
    return (
      <ActivateDialog {...common} actions={[first, ...rest.filter((each) => each.kind === first.kind)]} />
    )
  }
  return <PreviewDialog {...common} actions={actions} />
}

interface PreviewDialogProps {
  readonly connectionId: string
  readonly actions: readonly [ActionInput, ...ActionInput[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

/** Confirms an action that needs no further input, such as restarting or removing a service. */
function PreviewDialog({ actions: initial, ...common }: PreviewDialogProps) {
  const [actions, setActions] = useState(initial)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={provisionalTitle(actions)}
      onRecheck={() => setActions(withoutPreconditions(actions))}
    />
  )
}
