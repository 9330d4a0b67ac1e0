// Volumes and network shares.
import type { GetTools } from '../../core/actions/tools.ts'
import type { Core } from '../../core/core.ts'
import { volumesHandlers } from './handlers.ts'
import { checkShareMounts } from '../../core/state/health/shareMounts.ts'
import { shareProfiles } from './shareProfiles.ts'
import { ShareWatch } from './shareWatch.ts'
import { storageActions } from './actions.ts'

export { fillVolume, type VolumeFilling } from './fillVolume.ts'
export { withStackFiles } from './migrationPreview.ts'
export { mountAt, mountedSpec, mountsOf, withMounts, type RawMount } from './mountVolume.ts'
export { mountWish } from './mountWish.ts'
export { movedSpec, moving, type FileKeeper, type VolumeMove } from './moveService.ts'
export { checkPin, pinService, removePin, removePinCommand } from './nodePin.ts'
export { engineContainers, engineVolumes, type EngineContainer } from './nodeVolumes.ts'
export { passwordMark } from './passwordMark.ts'
export { pinStore, type PinStore } from './pinStore.ts'
export { readVolumes, type ReadVolumesParts } from './readVolumes.ts'
export { refuseMounted } from './removeVolumes.ts'
export { byVolume, serviceMounts, volumeMounts, type ServiceMounts } from './serviceMounts.ts'
export { placeOf, placedTo, type MadeOf } from './sharePlace.ts'
export type { ShareProfiles } from './shareProfiles.ts'
export {
  returnToNode,
  scaledTo,
  startingAgain,
  stopping,
  suspendRecovery,
  type StoppedService,
} from './stopServices.ts'
export { nodesOf, volumeScene, type HeldVolume, type VolumeScene } from './storageScene.ts'
export {
  createVolume,
  holdersOf,
  removeVolume,
  volumeOn,
  type Holder,
  type VolumeWish,
} from './volumeVerbs.ts'

interface StorageFeatureDeps {
  readonly tools: GetTools
}

export function createStorageFeature(
  { deps, store, clusters, nodeLinks, work }: Core,
  { tools }: StorageFeatureDeps,
) {
  const profiles = shareProfiles(store.database, store.secrets)
  const watch = new ShareWatch({
    clusters: () =>
      new Map(
        clusters.all().flatMap(({ id, demo }) => {
          const state = demo ? null : clusters.picture(id)
          return state === null || clusters.way(id).parked ? [] : [[id, state] as const]
        }),
      ),
    check: async (id, nodeId, signal) =>
      checkShareMounts(await nodeLinks.hostUnlessRefused(id, nodeId, signal), signal),
    publish: (id, shares) => clusters.setShares(id, shares),
    log: deps.log,
  })
  // The results are not stored, so each process that shows a cluster's health runs its own checks.
  if (deps.worksInBackground === true) void watch.run(work.signal, deps.shareCheckIntervalMs)
  return {
    profiles,
    actions: storageActions,
    tools: () => ({ sharePassword: (profileId: string) => profiles.password(profileId) }),
    handlers: { volumes: volumesHandlers({ clusters, tools, profiles, audit: store.audit }) },
  }
}
