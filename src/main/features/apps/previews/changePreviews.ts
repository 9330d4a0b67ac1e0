// Changes which previews are created automatically and what they inherit from the app.
import type { ActionOf } from '../../../../shared/actions/index.ts'
import { isAutomatic, previewSettingsLabel, previewsOf } from '../../../../shared/apps/appPreviews.ts'
import { previewSettings } from '../../../../shared/model/appPreview.ts'
import type { Accepted } from '../../../core/actions/accepted.ts'
import type { ActionTools } from '../../../core/actions/tools.ts'
import { consequence, counted, listed } from '../../../core/actions/consequence.ts'
import type { PreviewBody } from '../../../core/actions/define.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { RawService, RawSpec } from '../../../core/state/read/rawService.ts'
import { changeService } from '../../services/index.ts'
import { labelsOf } from '../appSpec.ts'
import { lookAround } from '../lookAround.ts'
import { environmentOf, inherited, sharesInWords, sharesOf } from './inherit.ts'
import { previewedApp } from './makePreview.ts'

type ChangePreviews = ActionOf<'app.previews'>

/** Throws `engine.notFound`, or `input.invalid` at `secrets` or `networks` if one does not exist. */
async function checked(engine: Engine, wish: ChangePreviews, tools: ActionTools, signal: AbortSignal) {
  const { app, secrets, networks } = wish
  const found = await previewedApp(engine, app, signal)
  const state = await tools.picture(signal)
  await lookAround(engine, state, { app, secrets, networks }, tools, '', signal)
  return { ...found, state }
}

export async function previewChanging(
  engine: Engine,
  wish: ChangePreviews,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { app, branches, pullRequests, most } = wish
  const { spec, record, state } = await checked(engine, wish, tools, signal)
  const own = environmentOf(spec, state)
  const any = { name: '{name}', domain: '{domain}', branch: '{branch}', isFork: false }
  const environment = inherited(own, wish, any)
  const { length: running } = previewsOf(app, state.services.values())
  const made = [
    ...(branches.length === 0 ? [] : [`branches that match ${listed(branches)}`]),
    ...(pullRequests ? ['open pull requests'] : []),
  ]
  return {
    title: `Change previews of ${app}?`,
    intro: '',
    consequences: [
      isAutomatic(wish)
        ? consequence(
            'busy',
            `Up to ${counted(most, 'preview')} ${most === 1 ? 'is' : 'are'} built for ${made.join(', and for ')}.`,
            'Anyone who can push a branch can run code on your nodes. Pull requests from forks are never built automatically.',
          )
        : consequence('idle', 'Previews are only created manually.'),
      ...sharesInWords(app, sharesOf(own, environment, record.buildSecrets), environment),
      ...(running === 0
        ? []
        : [
            consequence(
              'idle',
              `${counted(running, 'existing preview')} ${running === 1 ? 'keeps its' : 'keep their'} settings.`,
              'Rebuild a preview to apply the new settings.',
            ),
          ]),
    ],
    confirm: 'Change previews',
    destructive: false,
    typedName: null,
    note: `No task of ${app} restarts.`,
  }
}

export async function changePreviews(
  engine: Engine,
  wish: ChangePreviews,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  await checked(engine, wish, tools, signal)
  const apply = ({ Spec: spec }: RawService): RawSpec => ({
    ...spec,
    Labels: { ...labelsOf(spec), ...previewSettingsLabel(previewSettings.parse(wish)) },
  })
  const { before, warnings } = await changeService(engine, wish.app, { apply }, signal)
  return {
    target: { kind: 'service', id: before.ID, name: wish.app },
    follow: { kind: 'nothing', detail: 'No task restarts' },
    warnings,
    undo: { kind: 'service.rollback', service: wish.app },
    action: wish,
  }
}
