import { isHostMissing } from '#shared/state/clusterHost.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'

/** For dialogs. The page behind them gives the reason and the remedy. */
export function MissingHostNote({ connectionId }: { readonly connectionId: string }) {
  const host = useClusterHost(connectionId)
  return (
    isHostMissing(host) && (
      <StatusLabel status="warn">{host.name} is not connected, and may have other backups</StatusLabel>
    )
  )
}
