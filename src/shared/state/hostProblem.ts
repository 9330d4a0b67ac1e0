import type { ClusterHost } from './clusterHost.ts'

const PROBLEMS: Partial<Record<ClusterHost['state'], string>> = {
  unreachable: 'is unreachable',
  outdated: 'runs another version',
  clusterUnreachable: 'cannot reach this cluster',
}

/** For example, `node1 is unreachable`. Null if the always-on host needs no attention. */
export const describeHostProblem = ({ state, name }: ClusterHost): string | null =>
  PROBLEMS[state] === undefined ? null : `${name} ${PROBLEMS[state]}`
