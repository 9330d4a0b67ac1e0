import type { ActionInput } from '#shared/actions/index.ts'
import { useActionDialog } from './useActionDialog.tsx'
import { getRequiredAccess, useDisabledReason } from './useDisabledReason.ts'

/**
 * Returns a function that builds the part of an `ObjectAction` that opens an action's dialog. Cluster-wide
 * reasons, such as a missing role, take precedence over `disabledReason`.
 */
export function useActionItem() {
  const act = useActionDialog()
  const blocked = {
    viewer: useDisabledReason('viewer'),
    operator: useDisabledReason('operator'),
    cluster: useDisabledReason('cluster'),
    admin: useDisabledReason('admin'),
  }
  return (action: ActionInput, disabledReason: string | null = null) => ({
    disabledReason: blocked[getRequiredAccess([action])] ?? disabledReason,
    run: () => act(action),
  })
}
