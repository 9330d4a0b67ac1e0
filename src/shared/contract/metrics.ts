// Current and historical metrics.
import {
  clusterMetrics,
  metricsHistory,
  metricsRange,
  metricsSubject,
  taskScope,
  type ClusterMetrics,
} from '../model/metrics.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './defineMethod.ts'
import { toStackResources, type TokenStackScope } from '../access/stackScope.ts'

/** Keeps only the metrics of the token's stacks. Node metrics are removed because they include other stacks. */
function filterMetrics(
  all: ClusterMetrics,
  scope: TokenStackScope,
  { connectionId }: { readonly connectionId: string },
): ClusterMetrics {
  const isInScope = ({ serviceId }: { readonly serviceId: string }) =>
    scope.has(connectionId, toStackResources('service', serviceId))
  return { ...all, nodes: [], services: all.services.filter(isInScope), tasks: all.tasks.filter(isInScope) }
}

/** Task metrics are included only for the service or node given in `tasksOf`. */
const metricsInput = onConnection.extend({ tasksOf: taskScope.nullable().default(null) })

export const metricsContract = {
  /** Emits about every 5 s. Collectors start on demand and stop when there are no subscribers. */
  watch: stream('latest', metricsInput, clusterMetrics, { stacks: { show: filterMetrics } }),
  /** A single reading, for scripts. Waits a few seconds at most, and omits nodes that have not responded. */
  now: query(metricsInput, clusterMetrics, { stacks: { show: filterMetrics } }),
  history: query(onConnection.extend({ subject: metricsSubject, range: metricsRange }), metricsHistory, {
    stacks: {
      about: ({ subject: { kind, id } }) =>
        kind === 'node' || kind === 'cluster' ? null : toStackResources(kind, id),
    },
  }),
}
