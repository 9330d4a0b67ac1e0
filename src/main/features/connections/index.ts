// Saved connections to clusters.
import type { Core } from '#core/core.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { connectionsHandlers, type HandlerDeps } from './handlers.ts'
import { replaceRemovedManagers } from './replaceRemovedManagers.ts'

const CHECK_INTERVAL_MS = 5_000

type ConnectionsFeatureDeps = Pick<
  HandlerDeps,
  'operations' | 'terminals' | 'metrics' | 'troubleSince' | 'problems'
>

export function createConnectionsFeature(core: Core, deps: ConnectionsFeatureDeps) {
  return {
    handlers: { connections: connectionsHandlers({ ...core, ...deps, audit: core.store.audit }) },
    background: () =>
      startPeriodicJob({
        intervalMs: CHECK_INTERVAL_MS,
        log: core.deps.log,
        failureMessage: 'A removed manager could not be replaced in its connection',
        run: () => replaceRemovedManagers(core, () => deps.operations.list()),
      }),
  }
}
