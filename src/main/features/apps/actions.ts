import { defineAction } from '#core/actions/defineAction.ts'
import * as canary from './canary/canary.ts'
import { changeAppSettings, previewChange } from './changeAppSettings.ts'
import { deployApp } from './deploy/deployApp.ts'
import { previewDeploy } from './deploy/previewDeploy.ts'
import { changePreviewSettings, previewChangePreviews } from './previewEnvironments/changePreviewSettings.ts'
import { createPreview, previewCreatePreview } from './previewEnvironments/createPreview.ts'
import { previewRemoval, removeApp } from './removeApp.ts'
import { previewSwitch, switchAppVersion } from './deploy/switchAppVersion.ts'
import { previewProxy, setUpProxy } from '../stacks/index.ts'
import type { AppTools } from './appTools.ts'
import { addCertificate, removeCertificate } from './proxy/changeCertificates.ts'
import { setUpRegistry } from './registry/setUpRegistry.ts'
import { proposeAppChange } from './deploy/predictAppSpec.ts'

const deploy = defineAction<'app.deploy', AppTools>({
  propose: proposeAppChange,
  preview: (action, { engine, tools, signal }) => previewDeploy(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => deployApp(engine, action, tools, signal),
})

const switchVersion = defineAction<'app.switch', AppTools>({
  propose: proposeAppChange,
  preview: (action, { engine, tools, signal }) => previewSwitch(action, engine, tools, signal),
  run: (action, { engine, tools, signal }) => switchAppVersion(engine, action, tools, signal),
})

const startCanary = defineAction<'app.beside', AppTools>({
  propose: proposeAppChange,
  preview: (action, { engine, tools, signal }) => canary.previewCanary(action, engine, tools, signal),
  run: (action, { engine, tools, signal }) => canary.startCanary(engine, action, tools, signal),
})

const splitTraffic = defineAction<'app.share', AppTools>({
  preview: (action) => canary.previewTrafficSplit(action),
  run: (action, { engine, tools, signal }) => canary.splitTraffic(engine, action, tools, signal),
})

const finishCanary = defineAction<'app.settle', AppTools>({
  propose: proposeAppChange,
  preview: (action) => canary.previewFinishCanary(action),
  run: (action, { engine, tools, signal }) => canary.finishCanary(engine, action, tools, signal),
})

const remove = defineAction<'app.remove', AppTools>({
  preview: (action, { tools, signal }) => previewRemoval(action, tools, signal),
  run: (action, { tools, signal }) => removeApp(action, tools, signal),
})

const settings = defineAction<'app.settings', AppTools>({
  propose: proposeAppChange,
  preview: (action, { engine, tools, signal }) => previewChange(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => changeAppSettings(engine, action, tools, signal),
})

const proxy = defineAction<'app.proxy', AppTools>({
  preview: (action, { engine, tools, signal }) => previewProxy(action, engine, tools, signal),
  run: (action, { engine, tools, signal }) => setUpProxy(engine, action, tools, signal),
})

const preview = defineAction<'app.preview', AppTools>({
  preview: (action, { engine, tools, signal }) => previewCreatePreview(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => createPreview(engine, action, tools, signal),
})

const previews = defineAction<'app.previews', AppTools>({
  preview: (action, { engine, tools, signal }) => previewChangePreviews(engine, action, tools, signal),
  run: (action, { engine, tools, signal }) => changePreviewSettings(engine, action, tools, signal),
})

export const appActions = {
  'app.deploy': deploy,
  'app.switch': switchVersion,
  'app.beside': startCanary,
  'app.share': splitTraffic,
  'app.settle': finishCanary,
  'app.remove': remove,
  'app.settings': settings,
  'app.proxy': proxy,
  'app.addCertificate': addCertificate,
  'app.removeCertificate': removeCertificate,
  'app.registry': setUpRegistry,
  'app.preview': preview,
  'app.previews': previews,
}
