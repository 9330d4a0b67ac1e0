// Detects a running restore or `--force-new-cluster`. During either, Docker may briefly report that the host
// is not in a swarm, although the swarm's data is still on disk. The recovery pages must disable actions such
// as creating a swarm, which would erase that data.
import { useSwarmOperations } from '#api/useSwarmDetails.ts'

/** Describes the running recovery, for use as the tooltip of disabled buttons. Null if none is running. */
export function useRecoveryInProgress(connectionId: string): string | null {
  const running = useSwarmOperations(connectionId).find((each) => each.state === 'running')
  switch (running?.action.kind) {
    case 'swarm.forceNew':
      return 'A recovery with --force-new-cluster is in progress'
    case 'swarm.restore':
      return 'A backup is being restored'
    default:
      return null
  }
}
