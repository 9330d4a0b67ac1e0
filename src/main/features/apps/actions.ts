// What changes apps.
import { defineAction } from '../../core/actions/define.ts'
import * as beside from './beside.ts'
import { changeApp, previewChange } from './changeApp.ts'
import { deployApp } from './deployApp.ts'
import { previewDeploy } from './previewDeploy.ts'
import { changePreviews, previewChanging } from './previews/changePreviews.ts'
import { makePreview, previewMaking } from './previews/makePreview.ts'
import { previewRemoval, removeApp } from './removeApp.ts'
import { previewSwitch, switchApp } from './switchApp.ts'
import { previewProxy, setUpProxy } from './setUpProxy.ts'

export { setUpRegistry } from './registry/setUpRegistry.ts'

export const deploy = defineAction<'app.deploy'>({
  preview: (wish, { engine, tools, signal }) => previewDeploy(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => deployApp(engine, wish, tools, signal),
})

export const switchVersion = defineAction<'app.switch'>({
  preview: (wish, { engine, tools, signal }) => previewSwitch(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => switchApp(engine, wish, tools, signal),
})

export const startBeside = defineAction<'app.beside'>({
  preview: (wish, { engine, tools, signal }) => beside.previewBeside(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => beside.startBeside(engine, wish, tools, signal),
})

export const shareRequests = defineAction<'app.share'>({
  preview: (wish) => beside.previewShare(wish),
  run: (wish, { engine, tools, signal }) => beside.shareRequests(engine, wish, tools, signal),
})

export const settle = defineAction<'app.settle'>({
  preview: (wish) => beside.previewSettle(wish),
  run: (wish, { engine, tools, signal }) => beside.settleApp(engine, wish, tools, signal),
})

export const remove = defineAction<'app.remove'>({
  preview: (wish, { tools, signal }) => previewRemoval(wish, tools, signal),
  run: (wish, { tools, signal }) => removeApp(wish, tools, signal),
})

export const settings = defineAction<'app.settings'>({
  preview: (wish, { engine, tools, signal }) => previewChange(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => changeApp(engine, wish, tools, signal),
})

export const proxy = defineAction<'app.proxy'>({
  preview: (wish, { engine, tools, signal }) => previewProxy(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => setUpProxy(engine, wish, tools, signal),
})

export const preview = defineAction<'app.preview'>({
  preview: (wish, { engine, tools, signal }) => previewMaking(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => makePreview(engine, wish, tools, signal),
})

export const previews = defineAction<'app.previews'>({
  preview: (wish, { engine, tools, signal }) => previewChanging(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => changePreviews(engine, wish, tools, signal),
})
