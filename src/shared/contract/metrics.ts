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
import { query, stream } from './define.ts'
import { toStackResources, type OwnStacks } from '../access/stackScope.ts'

/** Keeps only the metrics of the token's stacks. Node metrics are removed because they include other stacks. */
function filterMetrics(
  all: ClusterMetrics,
  own: OwnStacks,
  { connectionId }: { readonly connectionId: string },
): ClusterMetrics {
  const isOwn = ({ serviceId }: { readonly serviceId: string }) =>
    own.has(connectionId, toStackResources('service', serviceId))
  return { ...all, nodes: [], services: all.services.filter(isOwn), tasks: all.tasks.filter(isOwn) }
}

/** Task metrics are included only for the service or node given in `tasksOf`. */
const metricsInput = onConnection.extend({ tasksOf: taskScope.nullable().default(null) })

export const metricsContract = {
  /** Emits about every 5 s. Collectors start on demand and stop when there are no subscribers. */
  watch: stream('latest', metricsInput, clusterMetrics, { stacks: { show: filterMetrics } }),
  /** A single reading, for scripts. Waits a few seconds at most, and omits nodes that have not responded. */
  now: query(metricsInput, clusterMetrics, { stacks: { show: filterMetrics } }),
  history: query(onConnection.extend({ subject: metricsSubject, range: metricsRange }), metricsHistory, {
    stacks: { about: ({ subject: { kind, id } }) => (kind === 'node' ? null : toStackResources(kind, id)) },
  }),
}
