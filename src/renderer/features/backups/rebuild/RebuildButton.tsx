import { Button, type ButtonProps } from '@mantine/core'
import { useConnectionId } from '../../../api/cluster.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { useBlocked, useGlobalRoleBlock } from '../../actions/useBlocked.ts'
import { openRebuild } from './openRebuild.tsx'
import type { RebuildPreset } from './RebuildDialog.tsx'

/**
 * Returns the reason that the user cannot restore a cluster, or null if they can. Restoring requires the admin
 * role for all clusters, because a backup destination can hold the secrets of any cluster.
 */
export function useRebuildDisabledReason(): string | null {
  const roleBlock = useGlobalRoleBlock()
  return useBlocked('admin') ?? roleBlock
}

export function RebuildButton({
  preset,
  children = 'Restore a cluster…',
  ...props
}: ButtonProps & { readonly preset?: RebuildPreset }) {
  const connectionId = useConnectionId()
  return (
    <DisabledReason reason={useRebuildDisabledReason()}>
      <Button variant="default" {...props} onClick={() => openRebuild(connectionId, preset)}>
        {children}
      </Button>
    </DisabledReason>
  )
}
