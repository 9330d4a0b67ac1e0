// The part of the backend that `ps`, `logs`, `exec` and `status` use, so that they do not load all
// features. The methods and their handlers are those of `app.ts`.
import { clusterContract } from '#shared/contract/cluster.ts'
import { connectionsContract } from '#shared/contract/connections.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { logsContract } from '#shared/contract/logs.ts'
import { servicesContract } from '#shared/contract/services.ts'
import { sitesContract } from '#shared/contract/sites.ts'
import { stacksContract } from '#shared/contract/stacks.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import type { CloseResult } from './app.ts'
import { openCore } from '#core/core.ts'
import type { CoreBase } from '#core/coreBase.ts'
import { CLOSE_TIMEOUT_MS, type AppDeps } from '#core/deps.ts'
import { createActivityFeature } from './features/activity/index.ts'
import { findStaleAddress } from './features/cluster/index.ts'
import { createLogsFeature } from './features/logs/index.ts'
import { createRegistriesFeature } from './features/registries/index.ts'
import { servicesHandlers } from './features/services/index.ts'
import { createStackReader } from './features/stacks/index.ts'
import { createRejoinMonitor } from './features/storage/index.ts'
import { createTerminalsFeature } from './features/terminals/index.ts'

export const readerContract = {
  connections: { list: connectionsContract.list },
  cluster: clusterContract,
  logs: logsContract,
  services: servicesContract,
  sites: { check: sitesContract.check },
  stacks: { get: stacksContract.get, revisions: stacksContract.revisions },
}

export async function createReaderApp(deps: AppDeps, base: CoreBase) {
  const core = await openCore(deps, { recorder: () => null, goneAddress: findStaleAddress }, base)
  const { clusters, nodeConnections, store, work } = core
  const rejoins = createRejoinMonitor({
    clusters,
    nodeConnections,
    database: store.database,
    signal: work.signal,
    log: deps.log,
  })
  const stacks = createStackReader(core)
  const terminals = createTerminalsFeature(core, createRegistriesFeature(core).logins)
  const handlers: Handlers<typeof readerContract> = {
    ...createActivityFeature(core, stacks.unfinishedDeploys.ensureChecked).handlers,
    ...createLogsFeature(core).handlers,
    connections: { list: async () => clusters.all() },
    services: servicesHandlers(clusters),
    stacks: stacks.handlers,
    sites: {
      check: async (...args) => {
        const { createSiteChecksFeature } = await import('./features/siteChecks/index.ts')
        return createSiteChecksFeature(core, null).handlers.sites.check(...args)
      },
    },
  }
  return {
    handlers,
    createTaskRunner: terminals.createTaskRunner,
    findContainerFiles: stacks.findContainerFiles,
    close: async (): Promise<CloseResult> => {
      rejoins.stop()
      await work.cancelAll(CLOSE_TIMEOUT_MS)
      await stacks.sharedHistory.flush()
      await waitAtMost(
        terminals.close().then(() => core.close()),
        CLOSE_TIMEOUT_MS,
      )
      store.close()
      return { unfinished: [] }
    },
  }
}
