// Sets up servers and joins them to a swarm.
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { Core } from '#core/core.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { resolveJumpHosts } from '#core/ssh/sshRoute.ts'
import { setupHandlers } from './handlers.ts'
import { createProbes } from './probe/createProbes.ts'
import type { SetupDeps } from './setupDeps.ts'
import { SetupManager } from './setupManager.ts'
import { setupTable } from './setupTable.ts'
import type { SetupTools } from './setupTools.ts'
import { setupActions } from './actions.ts'

export { findUnusedName } from './setupDeps.ts'

interface SetupFeatureDeps extends Required<
  Pick<SetupDeps, 'hostAccess' | 'saveOverlayTest' | 'identifyNode'>
> {
  readonly run: RunAction
}

export function createSetupFeature(
  { deps, store, openHost, clusters, nodeConnections, transportDeps }: Core,
  { run, hostAccess, saveOverlayTest, identifyNode }: SetupFeatureDeps,
) {
  const setups = new SetupManager({
    table: setupTable(store.database, deps.log),
    secrets: store.secrets,
    run,
    hostAccess,
    saveOverlayTest,
    identifyNode,
    log: deps.log,
    openHost,
    resolveJumpHosts: (endpoint) => resolveJumpHosts(endpoint, transportDeps),
    probes: createProbes({ now: Date.now }),
    clusters,
    nodeConnections,
  })
  return {
    actions: bindTools(setupActions, (tools): SetupTools => ({
      ...tools,
      setup: (id) => setups.session(id).runner,
    })),
    handlers: { setup: setupHandlers(setups) },
    close: () => setups.close(),
  }
}
