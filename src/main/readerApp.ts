// The part of the backend that `ps`, `logs`, `exec` and `status` use. Loading all features would double
// their CPU time. The methods and their handlers are those of `app.ts`.
import { clusterContract } from '../shared/contract/cluster.ts'
import { connectionsContract } from '../shared/contract/connections.ts'
import type { Handlers } from '../shared/contract/index.ts'
import { logsContract } from '../shared/contract/logs.ts'
import { servicesContract } from '../shared/contract/services.ts'
import { sitesContract } from '../shared/contract/sites.ts'
import { stacksContract } from '../shared/contract/stacks.ts'
import { waitAtMost } from '../shared/util/withTimeout.ts'
import type { CloseResult } from './app.ts'
import { openCore } from './core/core.ts'
import { CLOSE_TIMEOUT_MS, type AppDeps } from './core/deps.ts'
import { createActivityFeature } from './features/activity/index.ts'
import { findStaleAddress } from './features/cluster/index.ts'
import { listAndAddHandlers } from './features/connections/index.ts'
import { createLogsFeature } from './features/logs/index.ts'
import { createRegistriesFeature } from './features/registries/index.ts'
import { servicesHandlers } from './features/services/index.ts'
import { createStackReader } from './features/stacks/index.ts'
import { createTerminalsFeature } from './features/terminals/index.ts'

export const readerContract = {
  connections: { list: connectionsContract.list, add: connectionsContract.add },
  cluster: clusterContract,
  logs: logsContract,
  services: servicesContract,
  sites: { check: sitesContract.check },
  stacks: { get: stacksContract.get, revisions: stacksContract.revisions },
}

/** Throws AppError `store.failed` if the database cannot be opened. */
export async function createReaderApp(deps: AppDeps) {
  const core = await openCore(deps, { recorder: () => null, goneAddress: findStaleAddress })
  const stacks = createStackReader(core)
  const terminals = createTerminalsFeature(core, createRegistriesFeature(core).logins)
  const handlers: Handlers<typeof readerContract> = {
    ...createActivityFeature(core, stacks.unfinishedDeploys.ensureChecked).handlers,
    ...createLogsFeature(core).handlers,
    connections: listAndAddHandlers(core.clusters, core.store.audit),
    services: servicesHandlers(core.clusters),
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
      await core.work.cancelAll(CLOSE_TIMEOUT_MS)
      await stacks.sharedHistory.flush()
      await waitAtMost(
        terminals.close().then(() => core.close()),
        CLOSE_TIMEOUT_MS,
      )
      core.store.close()
      return { unfinished: [] }
    },
  }
}
