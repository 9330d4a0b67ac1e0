// During a restore or forced new cluster, Docker may be outside any swarm with its state still on disk. Creating
// a swarm at that point would erase the state.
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
