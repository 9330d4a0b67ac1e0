// Volumes and network shares.
import type { GetTools } from '../../core/actions/tools.ts'
import type { Core } from '../../core/core.ts'
import { volumesHandlers } from './handlers.ts'
import { checkShareMounts } from '../../core/state/health/shareMounts.ts'
import { shareProfiles } from './shareProfiles.ts'
import { ShareWatch } from './shareWatch.ts'
import { storageActions } from './actions.ts'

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
