// Predicts an app's service spec after an action, so that the preflight can run before the build.
import type { ActionOf } from '#shared/actions/index.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf, withVersion, type DeployApp } from '../appSpec.ts'
import { findBuiltVersion, findService } from '../canary/canary.ts'
import { canaryName, promoteCanarySpec } from '../canary/canarySpec.ts'
import { planSettingsChange } from '../changeAppSettings.ts'
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { toNewService, toSpecChange } from '../../services/index.ts'
import { planDeploy } from './planDeploy.ts'
import { applyVersion, restrictToPlatform } from './serviceSpecForVersion.ts'
import { skipMountChecks } from '../appVolumes.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'
import type { AppTools } from '../appTools.ts'

type AppAction = ActionOf<'app.deploy' | 'app.switch' | 'app.beside' | 'app.settle' | 'app.settings'>

/**
 * An action that starts a canary is treated as if it updated the app's main service, because the canary
 * mounts the same volumes and serves the same requests. A constraint on that service would not hold the canary.
 */
export async function proposeAppChange(
  action: AppAction,
  context: ActionContext<AppTools>,
): Promise<Proposal> {
  const service = await findService(context.engine, action.app, context.signal)
  if (service === null) {
    if (action.kind !== 'app.deploy') return {}
    const created = toNewService(action.app, await predictDeploy(action, null, context))
    return {
      services: [{ ...created, lookup: null, buildsImage: true }],
      managesData: action.preview !== undefined,
    }
  }
  const labels = labelsOf(service.Spec)
  const record = readAppRecord(labels)
  if (record === null) return {}
  const isCanary =
    action.kind === 'app.beside' ||
    (action.kind === 'app.deploy' && (action.blueGreen ?? record.blueGreen ?? false))
  const change = toSpecChange(service, await predictAppSpec(action, service.Spec, context))
  // Swarmdeck copies an app's image to the nodes itself, so the registry matters only for an earlier version.
  const reusesImage = action.kind === 'app.switch' && !isLocalImage(action.image, action.app)
  const services = [
    {
      ...change,
      lookup: null,
      reusesImage,
      isCanary,
      mayMove: isCanary,
      buildsImage: action.kind === 'app.deploy',
    },
  ]
  // The data of a preview deployment is disposable.
  return { services, managesData: readPreviewMark(labels) !== null }
}

async function predictAppSpec(
  action: AppAction,
  spec: RawSpec,
  context: ActionContext<AppTools>,
): Promise<RawSpec> {
  const { engine, tools, signal } = context
  const { app } = action
  if (action.kind === 'app.deploy') return predictDeploy(action, spec, context)
  if (action.kind === 'app.settings')
    return (await planSettingsChange(engine, action, skipMountChecks(tools), async () => '…', signal)).apply(
      spec,
    )
  if (action.kind === 'app.settle') {
    const next = action.keep === 'next' ? await findService(engine, canaryName(app), signal) : null
    return next === null ? spec : promoteCanarySpec(spec, next.Spec, app)
  }
  return withVersion(spec, app, (await findBuiltVersion(engine, app, action.image, signal)).version)
}

/** The image is not built yet. Assume that it will be available on every node with the build node's platform. */
async function predictDeploy(
  action: DeployApp,
  current: RawSpec | null,
  { engine, tools, signal }: ActionContext<AppTools>,
): Promise<RawSpec> {
  const plan = await planDeploy(engine, action, skipMountChecks(tools), signal)
  const deployInfo = {
    plan,
    at: new Date().toISOString(),
    by: '',
    login: action.address?.password ? '…' : '',
  }
  return restrictToPlatform(
    applyVersion({ image: 'not-built-yet' }, deployInfo, current).spec,
    plan.builder.node,
  )
}
