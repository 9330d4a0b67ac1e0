import { defineAction } from '#core/actions/defineAction.ts'
import { createVolumes, previewCreate } from './volumes/createVolume.ts'
import { migrateVolume } from './migration/migrateVolume.ts'
import { previewMigration } from './migration/migrationPreview.ts'
import { previewMount, previewUnmount } from './mounts/mountPreview.ts'
import { mountVolume, unmountVolume } from './mounts/mountVolume.ts'
import { previewPins } from './pinServices/pinPreview.ts'
import { pinServices } from './pinServices/pinServices.ts'
import { previewRemove, removeVolumes } from './volumes/removeVolumes.ts'

const create = defineAction<'volume.create'>({
  preview: async (action, { tools, signal }) =>
    previewCreate(await tools.clusterState(signal), action, tools, signal),
  run: (action, { tools, signal }) => createVolumes(action, tools, signal),
})

const remove = defineAction<'volume.remove'>({
  preview: async (action, { engine, tools, signal }) =>
    previewRemove(engine, await tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => removeVolumes(engine, action, tools, signal),
})

const migrate = defineAction<'volume.migrate'>({ preview: previewMigration, run: migrateVolume })

const mount = defineAction<'volume.mount'>({ preview: previewMount, run: mountVolume })

const unmount = defineAction<'volume.unmount'>({ preview: previewUnmount, run: unmountVolume })

const pin = { preview: previewPins, run: pinServices }

export const storageActions = {
  'service.pin': pin,
  'service.unpin': pin,
  'volume.create': create,
  'volume.remove': remove,
  'volume.migrate': migrate,
  'volume.mount': mount,
  'volume.unmount': unmount,
}
