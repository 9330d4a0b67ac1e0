// Current and historical metrics.
import {
  clusterFigures,
  metricsHistory,
  metricsRange,
  metricsSubject,
  tasksOf,
  type ClusterFigures,
} from '../model/metrics.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './define.ts'
import { parts, type OwnStacks } from '../access/stackParts.ts'

/** Node metrics are removed because they cover all stacks. */
function ownFigures(
  all: ClusterFigures,
  own: OwnStacks,
  { connectionId }: { readonly connectionId: string },
): ClusterFigures {
  const isOwn = ({ serviceId }: { readonly serviceId: string }) =>
    own.has(connectionId, parts('service', serviceId))
  return { ...all, nodes: [], services: all.services.filter(isOwn), tasks: all.tasks.filter(isOwn) }
}

/** Task metrics are included only for the service or node in `tasksOf`. */
const asked = onConnection.extend({ tasksOf: tasksOf.nullable().default(null) })

export const metricsContract = {
  /** Emits about every 5 s. Collectors start on demand and stop when there are no subscribers. */
  watch: stream('latest', asked, clusterFigures, { stacks: { show: ownFigures } }),
  /** A single reading, for scripts. Waits a few seconds at most, and omits nodes that have not responded. */
  now: query(asked, clusterFigures, { stacks: { show: ownFigures } }),
  history: query(onConnection.extend({ subject: metricsSubject, range: metricsRange }), metricsHistory, {
    stacks: { about: ({ subject: { kind, id } }) => (kind === 'node' ? null : parts(kind, id)) },
  }),
}
