/** The recovery view as a regular page, for a swarm that currently has quorum. */
import { useCluster } from '../../../api/cluster.ts'
import { RecoveryView } from './RecoveryView.tsx'

export function RecoveryPage() {
  const { connection } = useCluster()
  return <RecoveryView connection={connection} onRefresh={() => {}} isKnownLost={false} />
}
