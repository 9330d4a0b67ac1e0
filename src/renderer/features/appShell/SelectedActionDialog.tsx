// Selects the dialog for each kind of action. Only the frame imports this file, so features do not depend on each other.
import { useState } from 'react'
import { RebuildForm } from '../backups/clusterRebuild/RebuildForm.tsx'
import { UnlockForm } from '../cluster/recovery/UnlockForm.tsx'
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
import { ActionForm } from '../actions/ActionForm.tsx'
import { ChangeImageDialog } from '../services/ChangeImageDialog.tsx'
import { RemoveWithVolumesDialog } from '../stacks/RemoveWithVolumesDialog.tsx'
import { RollbackDialog } from '../services/RollbackDialog.tsx'
import { ScaleDialog } from '../services/ScaleDialog.tsx'
import { provisionalTitle } from '../actions/actionLabels.ts'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'
import { RelocateDialog } from '../storage/RelocateDialog.tsx'

export function SelectedActionDialog({ connectionId, actions, onTitle, onClose }: ActionDialogProps) {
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
  if (first.kind === 'volume.relocate' && first.volumes.some(({ location }) => location !== undefined))
    return <RelocateDialog {...common} action={first} />
  if (first.kind === 'swarm.unlock')
    return <UnlockForm connectionId={connectionId} onAccepted={onClose} onCancel={onClose} />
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

/** Confirms an action that needs no further input, such as restarting or removing a service. */
function PreviewDialog({ actions: initial, ...common }: ActionDialogProps) {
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
