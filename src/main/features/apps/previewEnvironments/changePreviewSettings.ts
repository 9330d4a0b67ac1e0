// Changes an app's settings for preview environments. The settings control which previews are created
// automatically and what they inherit from the app.
import type { ActionOf } from '#shared/actions/index.ts'
import { isAutomatic, previewSettingsLabel, previewsOf } from '#shared/apps/appPreviews.ts'
import { previewSettings } from '#shared/model/apps/appPreview.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { labelsOf } from '../appSpec.ts'
import { resolveAppResources } from '../deploy/resolveAppResources.ts'
import {
  environmentOf,
  inheritEnvironment,
  describeSharedResources,
  getSharedResources,
} from './inheritedSettings.ts'
import { readParentApp } from './createPreview.ts'

type ChangePreviews = ActionOf<'app.previews'>

/** Throws AppError `engine.notFound` for an unknown app, or `input.invalid` for an unknown secret or network. */
async function validateSettings(
  engine: Engine,
  action: ChangePreviews,
  tools: ActionTools,
  signal: AbortSignal,
) {
  const { app, secrets, networks } = action
  const found = await readParentApp(engine, app, signal)
  const state = await tools.clusterState(signal)
  await resolveAppResources(engine, state, { app, secrets, networks }, tools, '', signal)
  return { ...found, state }
}

export async function previewChangePreviews(
  engine: Engine,
  action: ChangePreviews,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app, branches, pullRequests, most: maxPreviews } = action
  const { spec, record, state } = await validateSettings(engine, action, tools, signal)
  const appEnvironment = environmentOf(spec, state)
  const placeholders = { name: '{name}', domain: '{domain}', branch: '{branch}', isFork: false }
  const environment = inheritEnvironment(appEnvironment, action, placeholders)
  const { length: running } = previewsOf(app, state.services.values())
  const triggers = [
    ...(branches.length === 0 ? [] : [`branches that match ${formatList(branches)}`]),
    ...(pullRequests ? ['open pull requests'] : []),
  ]
  return {
    title: `Change preview settings for ${app}?`,
    consequences: [
      isAutomatic(action)
        ? consequence(
            'busy',
            `Up to ${pluralize(maxPreviews, 'preview')} will be built for ${triggers.join(', and for ')}.`,
            'Pull requests from forks are never built automatically.',
          )
        : consequence('idle', 'Previews will not be created automatically.'),
      ...(isAutomatic(action)
        ? [consequence('warn', 'Anyone who can push a branch can run code on your nodes.')]
        : []),
      ...describeSharedResources(
        app,
        getSharedResources(appEnvironment, environment, record.buildSecrets),
        environment,
      ),
      ...(running === 0
        ? []
        : [
            consequence(
              'idle',
              `${pluralize(running, 'existing preview')} will keep ${running === 1 ? 'its' : 'their'} current settings.`,
              'To apply the new settings to a preview, rebuild it.',
            ),
          ]),
    ],
    confirm: 'Change preview settings',
    note: `${app}’s tasks will not be restarted.`,
  }
}

export async function changePreviewSettings(
  engine: Engine,
  action: ChangePreviews,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  await validateSettings(engine, action, tools, signal)
  const apply = ({ Spec: spec }: RawService): RawSpec => ({
    ...spec,
    Labels: { ...labelsOf(spec), ...previewSettingsLabel(previewSettings.parse(action)) },
  })
  const { before, warnings } = await updateServiceSpec(engine, action.app, { apply }, signal)
  return {
    target: { kind: 'service', id: before.ID, name: action.app },
    follow: { kind: 'nothing', detail: 'No tasks were restarted' },
    warnings,
    undo: { kind: 'service.rollback', service: action.app },
    action,
  }
}
