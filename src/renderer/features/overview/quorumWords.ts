import type { ClusterHealth } from '../../../shared/model/cluster.ts'
import type { StatusAndWord } from '../../ui/status.ts'

export interface QuorumWords extends StatusAndWord {
  readonly sentence: string
}

/** As in `3 of 3 managers reachable. Changes need a majority of 2, so 1 can fail.` */
export function quorumWords({ managers, reachable, needed }: ClusterHealth['quorum']): QuorumWords {
  const answer = `${reachable} of ${managers} ${managers === 1 ? 'manager' : 'managers'} reachable.`
  const spare = reachable - needed
  if (spare < 0) {
    const missing = needed - reachable
    return {
      status: 'bad',
      word: 'Quorum lost',
      sentence: `${answer} Changes need a majority of ${needed}, so bring back ${missing === 1 ? 'one' : missing}.`,
    }
  }
  if (managers === 1) {
    return {
      status: 'ok',
      word: 'One manager',
      sentence: `${answer} If it fails, the swarm cannot be managed.`,
    }
  }
  const lose = spare === 0 ? 'there is none to spare' : `${spare} can fail`
  return {
    status: spare === 0 ? 'warn' : 'ok',
    word: spare === 0 ? 'Quorum at risk' : 'Quorum healthy',
    sentence: `${answer} Changes need a majority of ${needed}, so ${lose}.`,
  }
}
