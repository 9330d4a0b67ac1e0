// Recovers from a lost quorum by making one manager the only manager.
import { forceExpiredCommands } from '#shared/actions/cluster.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { runSteps } from '#core/actions/steps.ts'
import { forceNewClusterSteps } from './forceNewClusterSteps.ts'
import { readSurvivor, type ForceNewAction } from './survivingManager.ts'
import type { ClusterTools } from '../clusterTools.ts'

/** Throws if this manager cannot force a new cluster. See `readSurvivor` for the checks. */
export async function forceNew(
  engine: Engine,
  action: ForceNewAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const survivor = await readSurvivor(engine, action, tools, signal)
  const { steps, closing, leftovers } = forceNewClusterSteps(
    { survivor, advertise: action.advertiseAddr },
    tools,
  )
  return {
    target: { kind: 'cluster', id: survivor.membership.swarmId, name: tools.connection.name },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) => runSteps(steps, closing, stepTools, stopSignal),
    },
    warnings: [],
    undo: null,
    leftovers,
    action,
    ...(survivor.outside ? { commands: forceExpiredCommands(action.advertiseAddr) } : {}),
  }
}
