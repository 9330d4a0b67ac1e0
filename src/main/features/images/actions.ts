import { defineAction } from '../../core/actions/define.ts'
import { buildImage } from './buildImage.ts'
import { buildPreview } from './buildPreview.ts'
import { freeSpace, previewFreeSpace } from './freeSpace.ts'
import { previewPull, pullOnNodes } from './pullOnNodes.ts'
import { previewRemoval, removeImages } from './removeImages.ts'
import type { ImageTools } from './tools.ts'

const build = defineAction<'image.build', ImageTools>({
  preview: (wish, { engine, tools, signal }) =>
    buildPreview(engine, () => tools.picture(signal), wish, tools, signal),
  run: (wish, { engine, tools, signal }) => buildImage(engine, wish, tools, signal),
})

const prune = defineAction<'image.prune'>({
  preview: async (wish, { engine, tools, signal }) =>
    previewFreeSpace({ engine, state: await tools.picture(signal), tools }, wish, signal),
  run: async (wish, { engine, tools, signal }) =>
    freeSpace({ engine, state: await tools.picture(signal), tools }, wish),
})

const remove = defineAction<'image.remove'>({
  preview: async (wish, { engine, tools, signal }) =>
    previewRemoval({ engine, state: await tools.picture(signal), tools }, wish, signal),
  run: async (wish, { engine, tools, signal }) =>
    removeImages({ engine, state: await tools.picture(signal), tools }, wish),
})

const pull = defineAction<'image.pull'>({
  preview: async (wish, { tools, signal }) => previewPull(await tools.picture(signal), wish, tools),
  run: async (wish, { tools, signal }) => pullOnNodes(await tools.picture(signal), wish, tools),
})

export const imageActions = {
  'image.build': build,
  'image.prune': prune,
  'image.remove': remove,
  'image.pull': pull,
}
