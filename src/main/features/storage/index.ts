// Volumes and network shares.
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { checkNewMount } from './mounts/checkNewMount.ts'
import { createMountFolder } from './mounts/createMountFolder.ts'
import { volumesHandlers } from './handlers.ts'
import { checkShareMounts } from '#core/state/health/shareMounts.ts'
import { createShareProfileStore } from './shares/shareProfiles.ts'
import { ShareHealthMonitor } from './shares/shareHealthMonitor.ts'
import { createRejoinMonitor } from './rejoin/rejoinMonitor.ts'
import { createRootAccessStore } from './shares/rootAccessStore.ts'
import { storageActions } from './actions.ts'

export { createRejoinMonitor }
export {
  checkShareAccess,
  checkShareMount,
  containerRunner,
  isServerDown,
  type RunScript,
} from './mounts/checkShareMount.ts'
export { mountPoint, parseOwner, PRINT_OWNER } from './shareTest/testScript.ts'
export {
  createVolumeWithFiles,
  toFillHelperName,
  type FillVolumeOptions,
} from './volumes/createVolumeWithFiles.ts'
export { withStackFiles } from './migration/migrationPreview.ts'
export { mountAt, mountedSpec, withMounts } from './mounts/mountVolume.ts'
export { createMoveFeature } from './moveService/moveFeature.ts'
export { moveNeedsPin, type VolumeRelocation } from './moveService/moveJournalEntry.ts'
export { quoteBytes } from './moveService/syncScripts.ts'
export { openVolumeShell, prestartScripts, runScript, type VolumeShell } from './moveService/volumeShell.ts'
export {
  EXIT_FOUND_INTERRUPTED,
  EXIT_SHARE_HAS_FILES,
  EXIT_SHARE_UNREADABLE,
  EXIT_SWAP_INCOMPLETE,
  SHARE_BEFORE_PREFIX,
  SHARE_STAGING_PREFIX,
  isReservedName,
  RESERVED_NAME_PATTERNS,
  runShareScript,
  shareStagingFolder,
} from './replaceData/replaceShareContents.ts'
export {
  createStamp,
  EXIT_SWAP_NOT_STARTED,
  describeFileFailure,
  notSwappableError,
  runVolumeScript,
  scriptContainer,
  scriptMount,
  type ScriptJob,
  type ScriptResult,
} from './replaceData/replaceVolumeContents.ts'
export {
  createHostFolder,
  EXIT_KEPT_PATH_SET_ASIDE,
  hostStagingFolder,
  hostTarget,
  inHostFolder,
  runHostScript,
  setAsideFolder,
  resolveHostTarget,
  type PathToKeep,
} from './replaceData/replaceHostPath.ts'
export {
  assertKeepsOwner,
  checkReadableScript,
  checkShareEmpty,
  detectSquash,
  findImageWithTar,
  findOwner,
  inFolder,
  isDenied,
  listOwnedFiles,
  mapUser,
  NO_SQUASH_ADVICE,
  notWritableError,
  ROOT_USER,
  uidOf,
  type OwnedFile,
  type RunInFolder,
  type Squash,
} from './replaceData/squashedShare.ts'
export { assertNotCopying, assertNotRestoring, LOCK_SCRIPT, RestoreLock } from './replaceData/restoreLock.ts'
export {
  findOverlapping,
  hostMounts,
  listBoundVolumes,
  readDataMounts,
  usesPath,
} from './mounts/hostMounts.ts'
export { findMountOptions, resolveVolumeOptions } from './volumes/resolveVolumeOptions.ts'
export {
  movedSpec,
  moveServiceStep,
  type PrepareFileSave,
  type VolumeMove,
} from './migration/switchVolume.ts'
export {
  checkPin,
  constraintsWithoutPin,
  createUpdatePin,
  pinService,
  removePin,
  removePinCommand,
  withConstraints,
} from './temporaryConstraints.ts'
export { findMoveTarget, mayRunOn, withLiveCopies } from './volumes/liveCopies.ts'
export { isStandalone } from './volumes/isStandalone.ts'
export { listNodeContainers, listNodeVolumes, type EngineContainer } from './volumes/nodeVolumes.ts'
export { passwordFingerprint } from './shares/passwordFingerprint.ts'
export { createPinStore, type LastLocation, type PinStore } from './serviceLocationStore.ts'
export { readVolumes, type ReadVolumesDeps } from './volumes/readVolumes.ts'
export { describeLeftoverVolume } from './volumes/leftoverVolume.ts'
export { assertNotMounted } from './volumes/removeVolumes.ts'
export { groupByVolume, parseMounts, volumeMounts, type ServiceMounts } from './mounts/serviceMounts.ts'
export { getVolumeLocation, compareLocations, type DriverConfig } from './volumes/volumeLocation.ts'
export type { ShareProfiles } from './shares/shareProfiles.ts'
export {
  returnToNode,
  scaledTo,
  replacePreviousSpec,
  restartServicesStep,
  stopServiceStep,
  suspendRecovery,
  type StoppedService,
} from './stopServices.ts'
export {
  resolveNodes,
  readVolumeUsage,
  withLiveNodes,
  type VolumeInstance,
  type VolumeUsage,
} from './volumes/volumeUsage.ts'
export {
  createVolume,
  listVolumeContainers,
  removeVolume,
  inspectVolume,
  type GetManager,
  type VolumeContainer,
  type VolumeSpec,
} from './volumes/volumeApi.ts'

interface StorageFeatureDeps {
  readonly tools: GetTools
}

export function createStorageFeature(
  { deps, store, clusters, nodeConnections, work }: Core,
  { tools }: StorageFeatureDeps,
) {
  const profiles = createShareProfileStore(store.database, store.secrets)
  const rootAccess = createRootAccessStore(store.database)
  const rejoins = createRejoinMonitor({
    clusters,
    nodeConnections,
    database: store.database,
    signal: work.signal,
    log: deps.log,
  })
  const watch = new ShareHealthMonitor({
    clusters: () =>
      new Map(
        clusters.all().flatMap(({ id, demo }) => {
          const state = demo ? null : clusters.snapshot(id)
          return state === null || clusters.route(id).parked ? [] : [[id, state] as const]
        }),
      ),
    check: async (id, nodeId, signal) =>
      checkShareMounts(await nodeConnections.host(id, nodeId, signal), signal),
    inspect: async (id, nodeId, paths, signal) =>
      inspectHostPaths(await nodeConnections.host(id, nodeId, signal), paths, signal, {
        withContainers: true,
      }),
    publish: (id, shares, hostPaths, hasAllShares) => {
      clusters.setShares(id, shares, hasAllShares)
      clusters.setDataFacts(id, { hostPaths })
      void rejoins.checkRound(id)
    },
    log: deps.log,
  })
  // Check results are kept only in memory, so each process that shows cluster health runs its own checks.
  if (deps.worksInBackground === true) void watch.run(work.signal, deps.shareCheckIntervalMs)
  return {
    profiles,
    close: rejoins.stop,
    identifyNode: rejoins.identify,
    actions: storageActions,
    tools: (
      connection: ActionTools['connection'],
      caller: ActionTools['caller'],
    ): Pick<ActionTools, 'sharePassword' | 'shareAllowsRoot' | 'checkNewMount' | 'createMountFolder'> => ({
      sharePassword: (profileId) => profiles.password(profileId),
      shareAllowsRoot: (options) => rootAccess.allowsRoot(connection.id, options),
      checkNewMount: (mount, signal) => checkNewMount(mount, tools(connection), signal),
      createMountFolder: (folder, signal) => createMountFolder(folder, tools(connection, caller), signal),
    }),
    handlers: {
      volumes: volumesHandlers({
        clusters,
        nodeConnections,
        tools,
        profiles,
        rootAccess,
        audit: store.audit,
      }),
    },
  }
}
