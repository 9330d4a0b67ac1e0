import type { ClusterHealth } from '#shared/state/cluster.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

export interface QuorumDescription extends LabeledStatus {
  readonly sentence: string
}

export function describeQuorum({ managers, reachable, needed }: ClusterHealth['quorum']): QuorumDescription {
  const count = `${reachable} of ${managers} ${managers === 1 ? 'manager' : 'managers'} reachable.`
  const spare = reachable - needed
  if (spare < 0) {
    const missing = needed - reachable
    return {
      status: 'bad',
      word: 'Quorum lost',
      sentence: `${count} The swarm needs ${needed} to accept changes. Bring ${missing} more back online.`,
    }
  }
  if (managers === 1) {
    return {
      status: 'ok',
      word: 'One manager',
      sentence: `${count} If this manager fails, the swarm cannot be managed.`,
    }
  }
  const tolerance =
    spare === 0 ? 'one more failure would break the quorum' : `it can tolerate losing ${spare}`
  return {
    status: spare === 0 ? 'warn' : 'ok',
    word: spare === 0 ? 'Quorum at risk' : 'Quorum healthy',
    sentence: `${count} The swarm needs ${needed} to accept changes, so ${tolerance}.`,
  }
}
