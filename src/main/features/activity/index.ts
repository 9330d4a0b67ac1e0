// The event history and overview of each cluster.
import type { Core } from '../../core/core.ts'
import { clusterTime } from '../../core/state/clusterState.ts'
import { passingDatabase } from '../../core/store/database.ts'
import { containerEnd } from '../tasks/index.ts'
import { Activity } from './activity.ts'
import { activityBook, type ActivityBook } from './activityBook.ts'
import { clusterHandlers } from './handlers.ts'

export type { Activity } from './activity.ts'

interface ActivityFeatureDeps {
  readonly noteKill: (connectionId: string, serviceId: string, at: number) => void
}

export function createActivityFeature(
  { store, clusters, nodeLinks, deps }: Core,
  { noteKill }: ActivityFeatureDeps,
) {
  const recorded = activityBook(store.database)
  let recordedOfDemo: ActivityBook | null = null
  const activity = new Activity({
    // Must not throw for a connection that was just removed.
    bookOf: (id) =>
      store.connections.list().find((saved) => saved.id === id)?.endpoint.kind === 'demo'
        ? (recordedOfDemo ??= activityBook(passingDatabase()))
        : recorded,
    swarmOf: (id) => store.swarms.of(id),
    containerEnd: async (id, taskId, signal) => {
      const host = nodeLinks.hostUnlessRefused.bind(nodeLinks)
      const end = await containerEnd({ clusters, nodeLinks: { host } }, id, taskId, signal)
      // Container exits in the demo are simulated.
      if (end.outOfMemory && !clusters.connection(id).demo) {
        const age = clusterTime(clusters.picture(id)?.info ?? null, Date.now()) - end.endedAt
        noteKill(id, end.serviceId, Date.now() - age)
      }
      return end
    },
    log: deps.log,
  })
  return { activity, handlers: { cluster: clusterHandlers(clusters, activity) } }
}
