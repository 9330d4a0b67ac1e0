// Keeps each NFS or CIFS volume on one location.
import { bindTools, defineAction } from '#core/actions/defineAction.ts'
import type { Core } from '#core/core.ts'
import { listNodeVolumes, type VolumeRelocation } from '../storage/index.ts'
import { LocationMonitor } from './locationMonitor.ts'
import { relocateVolumes } from './relocateVolumes.ts'
import type { RelocationTools } from './relocationPlan.ts'
import { previewRelocation } from './relocationPreview.ts'

export const shareLocationActions = {
  'volume.relocate': defineAction<'volume.relocate', RelocationTools>({
    preview: previewRelocation,
    run: relocateVolumes,
  }),
}

export function createShareLocationsFeature(
  { deps, clusters, nodeConnections, work }: Core,
  moveBackupHistory: (connectionId: string, relocation: VolumeRelocation) => void,
) {
  const monitor = new LocationMonitor({
    clusters: () =>
      clusters.all().flatMap(({ id }) => {
        const state = clusters.snapshot(id)
        return state?.synced !== true || clusters.route(id).parked ? [] : [[id, state] as const]
      }),
    listVolumes: async (id, nodeId, signal) => {
      const host = await nodeConnections.host(id, nodeId, signal)
      return listNodeVolumes(await host.engine(signal), false, signal, Promise.resolve([]))
    },
    publish: (id, splits) => clusters.setSplitShares(id, splits),
    log: deps.log,
  })
  if (deps.worksInBackground === true) void monitor.run(work.signal, deps.shareCheckIntervalMs)
  return {
    actions: bindTools(shareLocationActions, (tools): RelocationTools => ({
      ...tools,
      moveBackupHistory: (relocation) => moveBackupHistory(tools.connection.id, relocation),
    })),
  }
}
