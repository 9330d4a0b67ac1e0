// Actions on the swarm itself. None of them can rely on the live cluster state, because the node may be locked,
// without quorum or not in a swarm.
import { rotateUnlockKey, setAutolock } from './autolockAction.ts'
import { backupPreview } from './backupPreview.ts'
import { backUp } from './backupSwarm.ts'
import { defineSwarmAction } from './defineSwarmAction.ts'
import { forceNew } from './forceNewCluster.ts'
import { forceNewPreview } from './forceNewPreview.ts'
import { makeSwarm } from './initAction.ts'
import { joinWith } from './joinAction.ts'
import { autolockPreview, caPreview, tokenPreview, unlockKeyPreview } from './keyPreviews.ts'
import { leaveWith } from './leaveAction.ts'
import { leavePreview } from './leavePreview.ts'
import { initPreview, joinPreview } from './membershipPreview.ts'
import { renewAddress, renewPreview } from './renewAddress.ts'
import { restorePreview } from './restorePreview.ts'
import { restore } from './restoreSwarm.ts'
import { rotateCa } from './rotateCaAction.ts'
import { rotateToken } from './rotateTokenAction.ts'
import { changeSettings } from './settingsAction.ts'
import { settingsPreview } from './settingsPreview.ts'
import { startEngine, startEnginePreview } from './startEngine.ts'
import { unlockWith } from './unlockAction.ts'
import { unlockPreview } from './unlockPreview.ts'

const init = defineSwarmAction<'swarm.init'>({
  preview: (wish, { engine, signal }) => initPreview(engine, wish, signal),
  run: (wish, { engine, tools, signal }) => makeSwarm(engine, wish, tools, signal),
})

const join = defineSwarmAction<'swarm.join'>({
  preview: (wish, { engine, signal }) => joinPreview(engine, wish, signal),
  run: (wish, { engine, tools, signal }) => joinWith(engine, wish, tools, signal),
})

const leave = defineSwarmAction<'swarm.leave'>({
  preview: (wish, { engine, tools, signal }) =>
    leavePreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => leaveWith(engine, wish, tools, signal),
})

const unlock = defineSwarmAction<'swarm.unlock'>({
  preview: (wish, { engine, tools, signal }) => unlockPreview(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => unlockWith(engine, wish, tools, signal),
})

const settings = defineSwarmAction<'swarm.settings'>({
  preview: (wish, { engine, signal }) => settingsPreview(engine, wish, signal),
  run: (wish, { engine, tools, signal }) => changeSettings(engine, wish, tools, signal),
})

const autolock = defineSwarmAction<'swarm.autolock'>({
  preview: (wish, { engine, tools, signal }) => autolockPreview(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => setAutolock(engine, wish, tools, signal),
})

const token = defineSwarmAction<'swarm.rotateToken'>({
  preview: (wish, { engine, signal }) => tokenPreview(engine, wish, signal),
  run: (wish, { engine, tools, signal }) => rotateToken(engine, wish, tools, signal),
})

const unlockKey = defineSwarmAction<'swarm.rotateUnlockKey'>({
  preview: (_, { engine, tools, signal }) => unlockKeyPreview(engine, tools, signal),
  run: (wish, { engine, tools, signal }) => rotateUnlockKey(engine, wish, tools, signal),
})

const ca = defineSwarmAction<'swarm.rotateCa'>({
  preview: (_, { engine, signal }) => caPreview(engine, signal),
  run: (wish, { engine, tools, signal }) => rotateCa(engine, wish, tools, signal),
})

const forceNewCluster = defineSwarmAction<'swarm.forceNew'>({
  preview: (wish, { engine, tools, signal }) => forceNewPreview(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => forceNew(engine, wish, tools, signal),
})

const backup = defineSwarmAction<'swarm.backup'>({
  preview: (wish, { engine, tools, signal }) =>
    backupPreview(engine, () => tools.picture(signal), wish, signal, tools),
  run: (wish, { engine, tools, signal }) => backUp(engine, wish, tools, signal),
})

const engineStart = defineSwarmAction<'swarm.startEngine'>({
  preview: (wish, { tools, signal }) => startEnginePreview(wish, tools, signal),
  run: (wish, { tools, signal }) => startEngine(wish, tools, signal),
})

const address = defineSwarmAction<'swarm.renewAddress'>({
  preview: (wish, { engine, tools, signal }) =>
    renewPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => renewAddress(engine, wish, tools, signal),
})

const restoreBackup = defineSwarmAction<'swarm.restore'>({
  preview: (wish, { engine, tools, signal }) => restorePreview(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => restore(engine, wish, tools, signal),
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
