import { defineAction } from '../../core/actions/define.ts'
import { createVolumes, previewCreate } from './createVolume.ts'
import { migrateVolume } from './migrateVolume.ts'
import { previewMigration } from './migrationPreview.ts'
import { previewMount, previewUnmount } from './mountPreview.ts'
import { mountVolume, unmountVolume } from './mountVolume.ts'
import { previewRemove, removeVolumes } from './removeVolumes.ts'

const create = defineAction<'volume.create'>({
  preview: async (wish, { tools, signal }) => previewCreate(await tools.picture(signal), wish, tools, signal),
  run: (wish, { tools, signal }) => createVolumes(wish, tools, signal),
})

const remove = defineAction<'volume.remove'>({
  preview: async (wish, { engine, tools, signal }) =>
    previewRemove(engine, await tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => removeVolumes(engine, wish, tools, signal),
})

const migrate = defineAction<'volume.migrate'>({ preview: previewMigration, run: migrateVolume })

const mount = defineAction<'volume.mount'>({ preview: previewMount, run: mountVolume })

const unmount = defineAction<'volume.unmount'>({ preview: previewUnmount, run: unmountVolume })

export const storageActions = {
  'volume.create': create,
  'volume.remove': remove,
  'volume.migrate': migrate,
  'volume.mount': mount,
  'volume.unmount': unmount,
}
