// What changes volumes: on the nodes that hold them, over their links.
import { defineAction } from '../../core/actions/define.ts'
import { createVolumes, previewCreate } from './createVolume.ts'
import { migrateVolume } from './migrateVolume.ts'
import { previewMigration } from './migrationPreview.ts'
import { previewMount, previewUnmount } from './mountPreview.ts'
import { mountVolume, unmountVolume } from './mountVolume.ts'
import { previewRemove, removeVolumes } from './removeVolumes.ts'

export const create = defineAction<'volume.create'>({
  preview: async (wish, { tools, signal }) => previewCreate(await tools.picture(signal), wish, tools, signal),
  run: (wish, { tools, signal }) => createVolumes(wish, tools, signal),
})

export const remove = defineAction<'volume.remove'>({
  preview: async (wish, { engine, tools, signal }) =>
    previewRemove(engine, await tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => removeVolumes(engine, wish, tools, signal),
})

export const migrate = defineAction<'volume.migrate'>({ preview: previewMigration, run: migrateVolume })

export const mount = defineAction<'volume.mount'>({ preview: previewMount, run: mountVolume })

export const unmount = defineAction<'volume.unmount'>({ preview: previewUnmount, run: unmountVolume })
