/** The standalone route, used when the swarm has regained quorum or never lost it. */
import { useCluster } from '../../../api/cluster.ts'
import { RecoveryView } from './RecoveryView.tsx'

export function RecoveryPage() {
  const { connection } = useCluster()
  return <RecoveryView connection={connection} onRefresh={() => {}} isKnownLost={false} />
}
