import type { ErrorCode } from '#shared/errors.ts'
import type { Failover } from '#shared/model/connection.ts'

const states: Readonly<Partial<Record<ErrorCode, string>>> = {
  'swarm.locked': 'is locked',
  'swarm.stateDamaged': 'has a damaged Raft state',
  'swarm.none': 'is not in this swarm',
  'swarm.notManager': 'is not a manager',
  'swarm.noQuorum': 'cannot reach the other managers',
}

/** Explains why Swarmdeck uses another manager, such as `node1 is not responding; connected through node2`. */
export function describeFailover({ from, to, answers, error }: Failover): string {
  if (error === null) return `${from} is responding again; still connected through ${to}`
  const reason = answers ? (states[error.code] ?? 'is not ready') : 'is not responding'
  return `${from} ${reason}; connected through ${to}`
}
