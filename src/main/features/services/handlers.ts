// Requests for a single service go directly to Docker. The service list and task subscriptions use the cached
// cluster state.
import type { Handlers } from '#shared/contract/index.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { readSpecPairs } from '#shared/services/serviceSettings.ts'
import { listServices } from '#core/docker/api/services.ts'
import { parseRecord, stackOf } from '#core/docker/fieldSchemas.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { getService, inspectService, servicesByName } from '#core/state/read/services.ts'
import { maskSharePasswords } from '#core/state/maskSharePasswords.ts'
import { listServiceTasks } from '#core/state/read/tasks.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'

const MAX_SEARCHED_LENGTH = 500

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
    variables: async ({ connectionId }, { signal }) => {
      const all = await listServices(await clusters.engine(connectionId, signal), signal)
      return all.flatMap((raw) => {
        const { Spec } = parseRecord(rawService, raw, 'a service')
        const owner = { service: Spec.Name, stack: stackOf(Spec.Labels ?? {}) }
        return readSpecPairs(Spec, 'env').map(([name, value]) => ({
          ...owner,
          name,
          value: mayBeSecret(name, value) ? '' : value.slice(0, MAX_SEARCHED_LENGTH),
        }))
      })
    },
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
      const engine = await clusters.engine(connectionId, signal)
      const { feed } = clusters.get(connectionId)
      // A page passes an ID from the cluster state. Asking Docker for it would take four round trips.
      const { id } = feed.state.services.get(service) ?? (await getService(engine, service, signal))
      await feed.synced(signal)
      yield* feed.watchTasks(id, signal)
    },
  }
}
