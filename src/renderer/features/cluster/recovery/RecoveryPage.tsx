import { useCluster } from '#api/clusterHooks.ts'
import { RecoveryView } from './RecoveryView.tsx'

/** Shows `RecoveryView` at its own URL, so that the user can also open it while the swarm has quorum. */
export function RecoveryPage() {
  const { connection } = useCluster()
  return <RecoveryView connection={connection} onRefresh={() => {}} isKnownLost={false} />
}
