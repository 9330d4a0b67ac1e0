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
import type { AppTools } from './tools.ts'
import { setUpRegistry } from './registry/setUpRegistry.ts'

const deploy = defineAction<'app.deploy', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewDeploy(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => deployApp(engine, wish, tools, signal),
})

const switchVersion = defineAction<'app.switch', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewSwitch(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => switchApp(engine, wish, tools, signal),
})

const startBeside = defineAction<'app.beside', AppTools>({
  preview: (wish, { engine, tools, signal }) => beside.previewBeside(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => beside.startBeside(engine, wish, tools, signal),
})

const shareRequests = defineAction<'app.share', AppTools>({
  preview: (wish) => beside.previewShare(wish),
  run: (wish, { engine, tools, signal }) => beside.shareRequests(engine, wish, tools, signal),
})

const settle = defineAction<'app.settle', AppTools>({
  preview: (wish) => beside.previewSettle(wish),
  run: (wish, { engine, tools, signal }) => beside.settleApp(engine, wish, tools, signal),
})

const remove = defineAction<'app.remove', AppTools>({
  preview: (wish, { tools, signal }) => previewRemoval(wish, tools, signal),
  run: (wish, { tools, signal }) => removeApp(wish, tools, signal),
})

const settings = defineAction<'app.settings', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewChange(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => changeApp(engine, wish, tools, signal),
})

const proxy = defineAction<'app.proxy', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewProxy(wish, engine, tools, signal),
  run: (wish, { engine, tools, signal }) => setUpProxy(engine, wish, tools, signal),
})

const preview = defineAction<'app.preview', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewMaking(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => makePreview(engine, wish, tools, signal),
})

const previews = defineAction<'app.previews', AppTools>({
  preview: (wish, { engine, tools, signal }) => previewChanging(engine, wish, tools, signal),
  run: (wish, { engine, tools, signal }) => changePreviews(engine, wish, tools, signal),
})

export const appActions = {
  'app.deploy': deploy,
  'app.switch': switchVersion,
  'app.beside': startBeside,
  'app.share': shareRequests,
  'app.settle': settle,
  'app.remove': remove,
  'app.settings': settings,
  'app.proxy': proxy,
  'app.registry': setUpRegistry,
  'app.preview': preview,
  'app.previews': previews,
}
