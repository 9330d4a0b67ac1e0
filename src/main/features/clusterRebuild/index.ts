// Restores a cluster, a stack, a stack's copy or the services of a lost node from backups.
import type { Handlers } from '#shared/contract/index.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { owners } from '#core/store/secrets.ts'
import type { AppTools } from '../apps/index.ts'
import type { createBackupsFeature } from '../backups/index.ts'
import type { Registries } from '../registries/index.ts'
import { proposeRebuild, rebuildActions } from './actions.ts'
import { createRebuildJournal } from './rebuildJournal.ts'
import type { RebuildTools } from './rebuildTools.ts'

interface RebuildFeatureDeps {
  readonly tools: GetTools
  readonly appTools: (tools: ActionTools) => AppTools
  readonly backups: Pick<ReturnType<typeof createBackupsFeature>, 'catalogOf' | 'moveHistory'>
  readonly rules: RebuildTools['rules']
  readonly adoptLogin: Registries['adopt']
}

export function createRebuildFeature(
  { store, clusters }: Core,
  { tools, appTools, backups, rules, adoptLogin }: RebuildFeatureDeps,
) {
  const extendTools = (common: ActionTools): RebuildTools => {
    const catalog = backups.catalogOf(common.connection.id)
    return {
      ...appTools(common),
      ...catalog.extendTools(common),
      rules,
      rebuildJournal: () => createRebuildJournal(store, common.connection.id),
      destinationNames: () => catalog.store.list().map(({ name }) => name),
      moveHistory: (relocation) => backups.moveHistory(common.connection.id, relocation),
      cachedBackups: catalog.listCached,
      adoptCredentials: async ({ registries, gitServers }) => {
        for (const { server, username, secret } of registries) await adoptLogin(server, username, secret)
        for (const { server, credentials } of gitServers) {
          const owner = owners.gitServer(server)
          if (store.secrets.get(owner) === null) await store.secrets.save(owner, 0, credentials)
        }
      },
    }
  }
  const rebuild: Handlers['rebuild'] = {
    propose: async ({ connectionId, scope }, { caller, signal }) =>
      proposeRebuild(scope, {
        engine: await clusters.engine(connectionId, signal),
        tools: extendTools(tools(clusters.connection(connectionId), caller)),
        signal,
      }),
  }
  return { actions: bindTools(rebuildActions, extendTools), handlers: { rebuild } }
}
