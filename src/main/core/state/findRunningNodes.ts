import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from './clusterState.ts'

/** Returns the IDs of the nodes on which the service has a running task. */
export const findRunningNodes = memoize(
  (tasks: ClusterState['tasks'], id: string | undefined): ReadonlySet<string> =>
    new Set(
      [...tasks.values()]
        .filter(({ serviceId, phase }) => serviceId === id && phase === 'running')
        .flatMap(({ nodeId }) => nodeId ?? []),
    ),
)
