// Validates and starts the backup of one manager's Raft state.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { readUnlockKey } from '../keys/unlockKey.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { runSteps } from '#core/actions/steps.ts'
import { assertCanBackUp, quorumWithout } from './backupQuorumCheck.ts'
import { backupSteps } from './backupSteps.ts'
import { withBackupLock, assertNoBackupRunning } from './backupLock.ts'
import { isAutolocked, readSwarm } from '../rawSwarm.ts'
import type { ClusterTools } from '../clusterTools.ts'

export type BackupAction = ActionOf<'swarm.backup'>

/** Throws the errors of `assertCanBackUp` and `assertNoBackupRunning`. The node is unchanged until the steps run. */
export async function backUp(
  engine: Engine,
  action: BackupAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const [{ nodes }, node, swarm] = await Promise.all([
    tools.clusterState(signal),
    getNode(engine, action.node, signal),
    readSwarm(engine, signal),
  ])
  assertNoBackupRunning(swarm.ID)
  assertCanBackUp(node, quorumWithout([...nodes.values()], node.id), action.consent)
  const autolock = isAutolocked(swarm)
  // With autolock, the manager is locked after Docker restarts, so read the unlock key beforehand.
  const key = autolock ? await readUnlockKey(engine, signal) : ''
  const { steps, closing, leftovers } = backupSteps(
    { node, swarmId: swarm.ID, autolock, key, consent: action.consent },
    tools,
  )
  return {
    target: { kind: 'node', id: node.id, name: node.hostname },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        withBackupLock(swarm.ID, node.hostname, () => runSteps(steps, closing, stepTools, stopSignal)),
    },
    warnings: [],
    undo: null,
    leftovers,
    action: { ...action, node: node.hostname },
  }
}
