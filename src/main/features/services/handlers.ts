// Requests for a single service go directly to Docker. The service list and task subscriptions use the cached
// cluster state.
import type { Handlers } from '../../../shared/contract/index.ts'
import { getService, inspectService, servicesByName } from '../../core/state/read/services.ts'
import { maskSharePasswords } from '../../core/state/maskSharePasswords.ts'
import { listServiceTasks } from '../../core/state/read/tasks.ts'
import type { ClusterReader } from '../../core/state/clusterReader.ts'

export function servicesHandlers(clusters: ClusterReader): Handlers['services'] {
  return {
    list: async ({ connectionId }, { signal }) => {
      await clusters.engine(connectionId, signal)
      return servicesByName(await clusters.get(connectionId).feed.current(signal))
    },
    get: async ({ connectionId, service }, { signal }) =>
      getService(
        await clusters.engine(connectionId, signal),
        service,
        signal,
        clusters.get(connectionId).feed,
      ),
    inspect: async ({ connectionId, service }, { signal }) =>
      maskSharePasswords(await inspectService(await clusters.engine(connectionId, signal), service, signal)),
    tasks: async ({ connectionId, service }, { signal }) =>
      listServiceTasks(
        await clusters.engine(connectionId, signal),
        service,
        signal,
        clusters.get(connectionId).feed,
      ),
    watchTasks: async function* ({ connectionId, service }, { signal }) {
      const { id } = await getService(await clusters.engine(connectionId, signal), service, signal)
      const { feed } = clusters.get(connectionId)
      await feed.synced(signal)
      yield* feed.watchTasks(id, signal)
    },
  }
}
