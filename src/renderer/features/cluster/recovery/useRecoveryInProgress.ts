// During a restore or `--force-new-cluster`, the host may briefly be in no swarm while the swarm's data is still
// on disk. Creating a swarm at that point would erase the data.
import { useSwarmOperations } from '../useSwarmDetails.ts'

/** Returns the reason to disable other actions, or null if no recovery is running. */
export function useRecoveryInProgress(connectionId: string): string | null {
  const running = useSwarmOperations(connectionId).find((each) => each.state === 'running')
  switch (running?.action.kind) {
    case 'swarm.forceNew':
      return 'A new cluster is being forced'
    case 'swarm.restore':
      return 'A backup is being restored'
    default:
      return null
  }
}
