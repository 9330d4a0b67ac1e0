import { defineAction } from '#core/actions/defineAction.ts'
import { buildImage } from './buildImage.ts'
import { buildPreview } from './buildPreview.ts'
import { freeDiskSpace, previewFreeSpace } from './freeDiskSpace.ts'
import { previewPull, pullOnNodes } from './pullOnNodes.ts'
import { previewRemoval, removeImages } from './removeImages.ts'
import type { ImageTools } from './imageTools.ts'

const build = defineAction<'image.build', ImageTools>({
  preview: (action, { engine, tools, signal }) =>
    buildPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => buildImage(engine, action, tools, signal),
})

const prune = defineAction<'image.prune'>({
  preview: async (action, { engine, tools, signal }) =>
    previewFreeSpace({ engine, state: await tools.clusterState(signal), tools }, action, signal),
  run: async (action, { engine, tools, signal }) =>
    freeDiskSpace({ engine, state: await tools.clusterState(signal), tools }, action),
})

const remove = defineAction<'image.remove'>({
  preview: async (action, { engine, tools, signal }) =>
    previewRemoval({ engine, state: await tools.clusterState(signal), tools }, action, signal),
  run: async (action, { engine, tools, signal }) =>
    removeImages({ engine, state: await tools.clusterState(signal), tools }, action),
})

const pull = defineAction<'image.pull'>({
  preview: async (action, { tools, signal }) => previewPull(await tools.clusterState(signal), action, tools),
  run: async (action, { tools, signal }) => pullOnNodes(await tools.clusterState(signal), action, tools),
})

export const imageActions = {
  'image.build': build,
  'image.prune': prune,
  'image.remove': remove,
  'image.pull': pull,
}
