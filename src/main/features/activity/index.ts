// The event history and overview of each cluster.
import type { Core } from '#core/core.ts'
import { clusterTime } from '#core/state/clusterState.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { readContainerExit } from '../tasks/index.ts'
import { Activity } from './activity.ts'
import { createActivityStore, type ActivityStore } from './activityStore.ts'
import { clusterHandlers } from './handlers.ts'

export type { Activity } from './activity.ts'
export { auditSettings } from './auditSettings.ts'

export function createActivityFeature(
  { store, clusters, nodeConnections, deps }: Core,
  checkDeploys: (connectionId: string) => Promise<void>,
) {
  const activityStore = createActivityStore(store.database)
  let demoStore: ActivityStore | null = null
  const activity = new Activity({
    // Find the connection in the full list, because a lookup by id would throw if the connection was just
    // removed.
    getStore: (id) =>
      store.connections.list().find((saved) => saved.id === id)?.endpoint.kind === 'demo'
        ? (demoStore ??= createActivityStore(openMemoryDatabase()))
        : activityStore,
    swarmOf: (id) => store.swarms.get(id),
    containerEnd: async (id, taskId, signal, onOomKill) => {
      const host = nodeConnections.host.bind(nodeConnections)
      const exit = await readContainerExit({ clusters, nodeConnections: { host } }, id, taskId, signal)
      if (exit.outOfMemory) {
        const age = clusterTime(clusters.snapshot(id)?.info ?? null, Date.now()) - exit.endedAt
        onOomKill(exit.serviceId, Date.now() - age, exit.memoryLimit)
      }
      return exit
    },
    log: deps.log,
  })
  return { activity, handlers: { cluster: clusterHandlers(clusters, activity, checkDeploys) } }
}
