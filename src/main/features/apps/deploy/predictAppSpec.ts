// Predicts an app's service spec after an action, so that the preflight can run before the build.
import type { ActionOf } from '../../../../shared/actions/index.ts'
import type { ActionContext } from '../../../core/actions/defineAction.ts'
import type { RawSpec } from '../../../core/state/read/rawService.ts'
import { scaledTo } from '../../storage/index.ts'
import { labelsOf, withVersion } from '../appSpec.ts'
import { findBuiltVersion, findService } from '../canary/canary.ts'
import { canaryName, promoteCanarySpec } from '../canary/canarySpec.ts'
import { planSettingsChange, type ChangeApp } from '../changeAppSettings.ts'
import { readPreviewMark } from '../../../../shared/apps/appPreviews.ts'
import { readAppRecord } from '../../../../shared/apps/appStateLabels.ts'
import type { Proposal } from '../../../core/actions/proposal.ts'
import { toSpecChange } from '../../services/index.ts'
import { chooseBuilder } from './planDeploy.ts'
import { restrictToPlatform } from './serviceSpecForVersion.ts'
import { skipMountChecks } from '../appVolumes.ts'
import { localImageName } from '../../../../shared/apps/localImages.ts'

type AppAction = ActionOf<'app.deploy' | 'app.switch' | 'app.beside' | 'app.settle' | 'app.settings'>

/**
 * An action that starts a canary is treated as if it updated the app's main service, because the canary
 * mounts the same volumes and serves the same requests. A constraint on that service would not hold the canary.
 */
export async function proposeAppChange(action: AppAction, context: ActionContext): Promise<Proposal> {
  const service = await findService(context.engine, action.app, context.signal)
  if (service === null) return {}
  const labels = labelsOf(service.Spec)
  const record = readAppRecord(labels)
  if (record === null) return {}
  const isCanary =
    action.kind === 'app.beside' ||
    (action.kind === 'app.deploy' && (action.blueGreen ?? record.blueGreen ?? false))
  const change = toSpecChange(service, await predictAppSpec(action, service.Spec, context))
  // Swarmdeck copies an app's image to the nodes itself, so the registry matters only for an earlier version.
  const reusesImage = action.kind === 'app.switch' && !action.image.startsWith(localImageName(action.app))
  const services = [
    { ...change, lookup: null, reusesImage, mayMove: isCanary, buildsImage: action.kind === 'app.deploy' },
  ]
  // The data of a preview deployment is disposable.
  return { services, managesData: readPreviewMark(labels) !== null }
}

async function predictAppSpec(
  action: AppAction,
  spec: RawSpec,
  { engine, tools, signal }: ActionContext,
): Promise<RawSpec> {
  const { app } = action
  const applySettings = async (settings: ChangeApp): Promise<RawSpec> =>
    (await planSettingsChange(engine, settings, skipMountChecks(tools), async () => '…', signal)).apply(spec)
  if (action.kind === 'app.settings') return applySettings(action)
  if (action.kind === 'app.settle') {
    const next = action.keep === 'next' ? await findService(engine, canaryName(app), signal) : null
    return next === null ? spec : promoteCanarySpec(spec, next.Spec, app)
  }
  if (action.kind !== 'app.deploy')
    return withVersion(spec, app, (await findBuiltVersion(engine, app, action.image, signal)).version)
  const { volumes, replicas, commit } = action
  const mounted = volumes === undefined ? spec : await applySettings({ kind: 'app.settings', app, volumes })
  const { node } = chooseBuilder(
    action,
    readAppRecord(labelsOf(spec)),
    await tools.clusterState(signal),
    tools,
  )
  // The image is not built yet. Assume that it will be available on every node with the build node's platform.
  const updated = restrictToPlatform(withVersion(mounted, app, { image: 'not-built-yet', commit }), node)
  return replicas === undefined ? updated : scaledTo(updated, replicas)
}
