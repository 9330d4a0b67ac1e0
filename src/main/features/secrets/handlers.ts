// Secrets and configs are not cached. Each request reads them from Docker. The `watch` handlers read them
// again whenever Docker reports a change.
import type { Handlers } from '#shared/contract/index.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { getObject, listObjects, readConfig } from '#core/state/read/secretsAndConfigs.ts'
import { watchObjects } from '#core/state/watchSecretsAndConfigs.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import type { GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { findCertificate } from './pemFiles.ts'

type Watch = Handlers['secrets']['watch']

const createWatchHandler =
  (clusters: ClusterReader, kind: ObjectKind): Watch =>
  ({ connectionId }, { signal }) =>
    watchObjects(clusters.get(connectionId).feed, (each) => clusters.engine(connectionId, each), kind, signal)

export function secretsHandlers(clusters: Core['clusters'], getTools: GetTools): Handlers['secrets'] {
  return {
    list: async ({ connectionId }, { signal }) =>
      listObjects(await clusters.engine(connectionId, signal), 'secret', signal),
    get: async ({ connectionId, secret }, { signal }) =>
      getObject(await clusters.engine(connectionId, signal), 'secret', secret, signal),
    findCertificate: async ({ connectionId, service, fingerprint }, { caller, signal }) => {
      const tools = getTools(clusters.connection(connectionId), caller)
      const engine = await clusters.engine(connectionId, signal)
      return findCertificate(service, fingerprint, { engine, tools, signal })
    },
    watch: createWatchHandler(clusters, 'secret'),
  }
}

export function configsHandlers(clusters: ClusterReader): Handlers['configs'] {
  return {
    list: async ({ connectionId }, { signal }) =>
      listObjects(await clusters.engine(connectionId, signal), 'config', signal),
    get: async ({ connectionId, config }, { signal }) =>
      getObject(await clusters.engine(connectionId, signal), 'config', config, signal),
    watch: createWatchHandler(clusters, 'config'),
    read: async ({ connectionId, config }, { signal }) =>
      readConfig(await clusters.engine(connectionId, signal), config, signal),
  }
}
