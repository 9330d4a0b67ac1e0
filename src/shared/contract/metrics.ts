// Measured figures, now and over time.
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

/** Those of nodes are of all stacks. */
function ownFigures(
  all: ClusterFigures,
  own: OwnStacks,
  { connectionId }: { readonly connectionId: string },
): ClusterFigures {
  const isOwn = ({ serviceId }: { readonly serviceId: string }) =>
    own.has(connectionId, parts('service', serviceId))
  return { ...all, nodes: [], services: all.services.filter(isOwn), tasks: all.tasks.filter(isOwn) }
}

/** Of tasks, only those that are asked for are told. */
const asked = onConnection.extend({ tasksOf: tasksOf.nullable().default(null) })

export const metricsContract = {
  /** About every 5 s while somebody watches; readers are started for that and let go after. */
  watch: stream('latest', asked, clusterFigures, { stacks: { show: ownFigures } }),
  /** Read once, for scripts: answers when all nodes have, or after a few seconds with those that did. */
  now: query(asked, clusterFigures, { stacks: { show: ownFigures } }),
  history: query(onConnection.extend({ subject: metricsSubject, range: metricsRange }), metricsHistory, {
    stacks: { about: ({ subject: { kind, id } }) => (kind === 'node' ? null : parts(kind, id)) },
  }),
}
