// During a restore or `--force-new-cluster`, Docker may briefly report that the host is not in a swarm,
// although the swarm's data is on disk. Creating a swarm would erase that data, so such actions are disabled.
import { useSwarmOperations } from '../useSwarmDetails.ts'

/** Describes the running recovery, for use as the tooltip of disabled buttons. Null if none is running. */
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
