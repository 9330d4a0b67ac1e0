import { Button, type ButtonProps } from '@mantine/core'
import { useConnectionId } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../../actions/useDisabledReason.ts'
import { openRebuildDialog } from './openRebuildDialog.tsx'
import type { RebuildPreset } from './RebuildDialog.tsx'

/**
 * Returns the reason that the user cannot restore a cluster, or null if they can. Restoring requires the admin
 * role for all clusters, because a backup destination can hold the secrets of any cluster.
 */
export function useRebuildDisabledReason(): string | null {
  const roleBlock = useGlobalRoleBlock()
  return useDisabledReason('admin') ?? roleBlock
}

export function RebuildButton({
  preset,
  children = 'Restore a cluster…',
  ...props
}: ButtonProps & { readonly preset?: RebuildPreset }) {
  const connectionId = useConnectionId()
  return (
    <DisabledReason reason={useRebuildDisabledReason()}>
      <Button variant="default" {...props} onClick={() => openRebuildDialog(connectionId, preset)}>
        {children}
      </Button>
    </DisabledReason>
  )
}
