// Changes an app's deploy options, variables, secrets or address without building a new version.
import { hash } from 'bcryptjs'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { markIn } from '../../../shared/apps/appPreviews.ts'
import { recordIn, type AppRecord } from '../../../shared/apps/appRecord.ts'
import { isForPages } from '../../../shared/apps/dockerfileParts.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readService, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { changeService } from '../services/index.ts'
import {
  hasHealthCheck,
  labelsOf,
  replacing,
  variablesOf,
  withHealthCheck,
  withPublished,
  withSettings,
} from './appSpec.ts'
import { moving } from './appNetworks.ts'
import { staysThere } from './appVolumes.ts'
import { besideIn, twoRun } from './beside.ts'
import { withoutWeight } from './besideSpec.ts'
import { chooseBuilder } from './chooseBuilder.ts'
import { loginOf, lookAround } from './lookAround.ts'
import { askingAgain } from './tendCertificates.ts'
import type { AppTools } from './tools.ts'

export type ChangeApp = ActionOf<'app.settings'>

function recordOf({ app }: ChangeApp, spec: RawSpec): AppRecord {
  const record = recordIn(labelsOf(spec))
  if (record === null) throw new AppError('engine.notFound', `There is no app ${app}.`)
  return record
}

const changedRecord = (record: AppRecord, wish: ChangeApp): AppRecord => ({
  ...record,
  autoDeploy: wish.autoDeploy ?? record.autoDeploy,
  // Turning auto-deploy back on also deploys a previously skipped commit.
  skipped: wish.autoDeploy === true ? undefined : record.skipped,
  before: wish.before ?? record.before,
  blueGreen: wish.blueGreen ?? record.blueGreen,
  port: wish.port ?? record.port,
  buildOn: wish.buildOn ?? record.buildOn,
  target: wish.target ?? record.target,
  registry: wish.registry ?? record.registry,
  healthCheck: wish.healthCheck ?? record.healthCheck,
  buildSecrets: wish.buildSecrets === undefined ? record.buildSecrets : Object.keys(wish.buildSecrets),
})

/** Changed variables that the last build used. The app serves the old values until it is rebuilt. */
function unbuiltBy({ env }: ChangeApp, { type, buildVariables = [] }: AppRecord, spec: RawSpec): string[] {
  if (env === undefined) return []
  const before = variablesOf(spec)
  return [...new Set([...Object.keys(before), ...Object.keys(env)])].filter(
    (name) =>
      before[name] !== env[name] &&
      (buildVariables.includes(name) || (type === 'nodejs' && isForPages(name))),
  )
}

/** Throws `engine.notFound`, or `input.invalid` with the offending field. */
export async function changeOf(
  engine: Engine,
  wish: ChangeApp,
  tools: ActionTools,
  hashOf: (password: string) => Promise<string>,
  signal: AbortSignal,
): Promise<{ readonly apply: (spec: RawSpec) => RawSpec; readonly pinnedTo: string }> {
  const { app } = wish
  const state = await tools.picture(signal)
  const hasTwo = besideIn(state, app)
  if (hasTwo && holdsForOne.some((field) => wish[field] !== undefined)) throw twoRun(app)
  const choice = { buildOn: '', builtOn: '', connected: state.info?.nodeId, figures: tools.figures() }
  const roomy = wish.volumes?.length ? chooseBuilder(state.nodes.values(), choice).node.hostname : ''
  const around = await lookAround(engine, state, wish, tools, roomy, signal)
  const login = await loginOf(wish.address, hashOf)
  const apply = (spec: RawSpec): RawSpec => {
    const known = recordOf(wish, spec)
    if (wish.autoDeploy === true && markIn(labelsOf(spec))?.isFork === true)
      throw new AppError('input.invalid', 'Commits from a fork cannot be deployed automatically.', {
        field: 'autoDeploy',
        hint: 'Review each change, then deploy it manually.',
      })
    const unbuilt = [...new Set([...(known.unbuilt ?? []), ...unbuiltBy(wish, known, spec)])]
    const record = { ...changedRecord(known, wish), ...(unbuilt.length === 0 ? {} : { unbuilt }) }
    const next = withSettings(spec, { ...wish, login }, record, around)
    const isChecked = wish.healthCheck !== undefined || wish.port !== undefined
    // The build already determined whether the image supports a generated health check.
    const means = { hasShell: true, hasCheck: !hasHealthCheck(spec) }
    const checked = isChecked ? withHealthCheck(next, record, means, around.pace) : next
    const labels = labelsOf(checked)
    const asking = wish.asksCertificates
      ? { ...checked, Labels: { ...labels, ...askingAgain(app, labels) } }
      : checked
    return hasTwo ? checked : withoutWeight(asking, app)
  }
  return { apply, pinnedTo: around.volumes?.pinnedTo ?? '' }
}

/** Locked while a canary is running, because the change would have to apply to both versions. */
const holdsForOne = [
  'address',
  'env',
  'secrets',
  'volumes',
  'networks',
  'memoryLimit',
  'healthCheck',
  'port',
] as const

/** Docker replaces tasks only if the TaskTemplate changes. */
const replacesTasks = (before: RawSpec, after: RawSpec): boolean =>
  JSON.stringify(before.TaskTemplate) !== JSON.stringify(after.TaskTemplate)

/** Throws the same errors as `changeApp`. */
export async function previewChange(
  engine: Engine,
  wish: ChangeApp,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { Spec: spec } = await readService(engine, wish.app, signal)
  // The password hash does not affect the preview, so skip computing it.
  const { apply, pinnedTo } = await changeOf(engine, wish, tools, async () => '…', signal)
  const after = apply(spec)
  const { networks } = await tools.picture(signal)
  const unbuilt = unbuiltBy(wish, recordOf(wish, spec), spec)
  return {
    title: `Change settings of ${wish.app}?`,
    intro: '',
    consequences: [
      replacesTasks(spec, after)
        ? consequence('busy', replacing(after), 'If they fail, Docker rolls back.')
        : consequence('ok', 'No task restarts.'),
      ...(unbuilt.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${listed(unbuilt)} ${unbuilt.length === 1 ? 'needs' : 'need'} a new build.`,
              'The app keeps the values from its last build until it is rebuilt.',
            ),
          ]),
      ...moving(wish.app, spec, after, networks.values()),
      ...(pinnedTo === '' ? [] : [staysThere(wish.app, pinnedTo)]),
    ],
    confirm: 'Change settings',
    destructive: false,
    typedName: null,
    note: 'Can be undone with Roll back.',
  }
}

/** Throws `engine.notFound` if the app does not exist, or `input.invalid` with the offending field. */
export async function changeApp(
  engine: Engine,
  wish: ChangeApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { apply } = await changeOf(engine, wish, tools, (password) => hash(password, 10), signal)
  if (wish.buildSecrets !== undefined) await tools.buildSecrets.keep(wish.app, wish.buildSecrets)
  const change = {
    apply: (service: RawService): RawSpec =>
      apply(wish.port === undefined ? service.Spec : withPublished(service)),
  }
  const { before, warnings } = await changeService(engine, wish.app, change, signal)
  return {
    target: { kind: 'service', id: before.ID, name: wish.app },
    follow: replacesTasks(before.Spec, apply(before.Spec))
      ? { kind: 'serviceConverges', serviceId: before.ID, rollback: false }
      : { kind: 'nothing', detail: 'No task restarts' },
    warnings,
    undo: { kind: 'service.rollback', service: wish.app },
    action: wish,
  }
}
