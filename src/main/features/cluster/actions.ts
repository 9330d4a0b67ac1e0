// Actions on the swarm itself. They cannot assume that the cluster state is available, because the node may
// be locked, have no quorum or not be in a swarm.
import { rotateUnlockKey, setAutolock } from './keys/autolockAction.ts'
import { backupPreview } from './raftBackups/backupPreview.ts'
import { backUp } from './raftBackups/backupSwarm.ts'
import { defineSwarmAction } from './defineSwarmAction.ts'
import { forceNew } from './recovery/forceNewCluster.ts'
import { forceNewClusterPreview } from './recovery/forceNewClusterPreview.ts'
import { createSwarm } from './membership/initAction.ts'
import { runJoin } from './membership/joinAction.ts'
import {
  autolockPreview,
  caPreview,
  tokenPreview,
  unlockKeyPreview,
} from './keys/autolockAndRotationPreviews.ts'
import { runLeave } from './membership/leaveAction.ts'
import { leavePreview } from './membership/leavePreview.ts'
import { initPreview, joinPreview } from './membership/membershipPreview.ts'
import { updateManagerAddress, renewPreview } from './recovery/updateManagerAddress.ts'
import { restorePreview } from './restore/restorePreview.ts'
import { restore } from './restore/restoreSwarm.ts'
import { rotateCa } from './keys/rotateCaAction.ts'
import { rotateToken } from './keys/rotateTokenAction.ts'
import { changeSettings } from './settings/settingsAction.ts'
import { settingsPreview } from './settings/settingsPreview.ts'
import { startEngine, startEnginePreview } from './engine/startEngine.ts'
import { runUnlock } from './unlock/unlockAction.ts'
import { unlockPreview } from './unlock/unlockPreview.ts'

const init = defineSwarmAction<'swarm.init'>({
  preview: (action, { engine, signal }) => initPreview(engine, action, signal),
  run: (action, { engine, tools, signal }) => createSwarm(engine, action, tools, signal),
})

const join = defineSwarmAction<'swarm.join'>({
  preview: (action, { engine, signal }) => joinPreview(engine, action, signal),
  run: (action, { engine, tools, signal }) => runJoin(engine, action, tools, signal),
})

const leave = defineSwarmAction<'swarm.leave'>({
  preview: (action, { engine, tools, signal }) =>
    leavePreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => runLeave(engine, action, tools, signal),
})

const unlock = defineSwarmAction<'swarm.unlock'>({
  needsEngine: false,
  preview: (action, { tools, signal }) => unlockPreview(action, tools, signal),
  run: (action, { tools, signal }) => runUnlock(action, tools, signal),
})

const settings = defineSwarmAction<'swarm.settings'>({
  preview: (action, { engine, signal }) => settingsPreview(engine, action, signal),
  run: (action, { engine, tools, signal }) => changeSettings(engine, action, tools, signal),
})

const autolock = defineSwarmAction<'swarm.autolock'>({
  preview: (action, { engine, tools, signal }) => autolockPreview(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => setAutolock(engine, action, tools, signal),
})

const token = defineSwarmAction<'swarm.rotateToken'>({
  preview: (action, { engine, signal }) => tokenPreview(engine, action, signal),
  run: (action, { engine, tools, signal }) => rotateToken(engine, action, tools, signal),
})

const unlockKey = defineSwarmAction<'swarm.rotateUnlockKey'>({
  preview: (_, { engine, tools, signal }) => unlockKeyPreview(engine, tools, signal),
  run: (action, { engine, tools, signal }) => rotateUnlockKey(engine, action, tools, signal),
})

const ca = defineSwarmAction<'swarm.rotateCa'>({
  preview: (_, { engine, signal }) => caPreview(engine, signal),
  run: (action, { engine, tools, signal }) => rotateCa(engine, action, tools, signal),
})

const forceNewCluster = defineSwarmAction<'swarm.forceNew'>({
  preview: (action, { engine, tools, signal }) => forceNewClusterPreview(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => forceNew(engine, action, tools, signal),
})

const backup = defineSwarmAction<'swarm.backup'>({
  preview: (action, { engine, tools, signal }) =>
    backupPreview(engine, () => tools.clusterState(signal), action, signal, tools),
  run: (action, { engine, tools, signal }) => backUp(engine, action, tools, signal),
})

const engineStart = defineSwarmAction<'swarm.startEngine'>({
  preview: (action, { tools, signal }) => startEnginePreview(action, tools, signal),
  run: (action, { tools, signal }) => startEngine(action, tools, signal),
})

const address = defineSwarmAction<'swarm.renewAddress'>({
  preview: (action, { engine, tools, signal }) =>
    renewPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => updateManagerAddress(engine, action, tools, signal),
})

const restoreBackup = defineSwarmAction<'swarm.restore'>({
  preview: (action, { engine, tools, signal }) => restorePreview(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => restore(engine, action, tools, signal),
})

export const clusterActions = {
  'swarm.init': init,
  'swarm.forceNew': forceNewCluster,
  'swarm.join': join,
  'swarm.leave': leave,
  'swarm.unlock': unlock,
  'swarm.settings': settings,
  'swarm.autolock': autolock,
  'swarm.rotateToken': token,
  'swarm.rotateUnlockKey': unlockKey,
  'swarm.rotateCa': ca,
  'swarm.backup': backup,
  'swarm.startEngine': engineStart,
  'swarm.renewAddress': address,
  'swarm.restore': restoreBackup,
}
