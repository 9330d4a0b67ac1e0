// Creates a preview: resolves its branch and environment, then deploys it like any other app.
import { toBuildFields } from '../autoDeploy/deployLatestCommit.ts'
import { deployApp as deployAppAction } from '#shared/actions/apps.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { noAddress, readAppAddress } from '#shared/apps/appAddress.ts'
import {
  isSameOrigin,
  readPreviewMark,
  originOf,
  previewNames,
  readPreviewSettings,
  previewsOf,
} from '#shared/apps/appPreviews.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { getDatabaseResources } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { PreviewMark } from '#shared/model/apps/appPreview.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readService } from '#core/state/read/rawService.ts'
import { labelsOf } from '../appSpec.ts'
import { deployApp } from '../deploy/deployApp.ts'
import { resolveAppResources } from '../deploy/resolveAppResources.ts'
import type { AppTools } from '../appTools.ts'
import {
  environmentOf,
  inheritEnvironment,
  describeSharedResources,
  getSharedResources,
  type Environment,
} from './inheritedSettings.ts'
import { proposeAppChange } from '../deploy/predictAppSpec.ts'

type CreatePreviewAction = ActionOf<'app.preview'>

/**
 * @throws AppError `engine.notFound` if the app does not exist, or `input.invalid` if the app is itself a
 * preview
 */
export async function readParentApp(engine: Engine, app: string, signal: AbortSignal) {
  const { Spec: spec } = await readService(engine, app, signal)
  const labels = labelsOf(spec)
  const record = readAppRecord(labels)
  if (record === null) throw new AppError('engine.notFound', `There is no app named ${app}.`)
  const mark = readPreviewMark(labels)
  if (mark !== null)
    throw new AppError('input.invalid', `${app} is already a preview.`, {
      field: 'app',
      hint: `Create the preview from ${mark.of} instead.`,
    })
  return { spec, labels, record }
}

/** Resolves the requested branch or pull request to a Git ref. Throws AppError `input.invalid` or `git.*`. */
async function resolveOrigin(
  { app: of, branch, pullRequest: number, automatic }: CreatePreviewAction,
  url: string,
  { repositories }: AppTools,
  maxAgeMs: number,
  signal: AbortSignal,
): Promise<{ readonly mark: PreviewMark; readonly ref: string }> {
  if (branch !== undefined && number === undefined) {
    // Check that the name refers to a branch, because Git would also accept a tag, a commit or a fork's ref.
    const isBranch = maxAgeMs > 0 || (await repositories.branches(url, signal, branch)).commits.has(branch)
    if (!isBranch)
      throw new AppError('input.invalid', `The repository has no branch named ${branch}.`, {
        field: 'branch',
      })
    return { mark: { of, branch, pullRequest: null, isFork: false }, ref: branch }
  }
  if (branch !== undefined || number === undefined)
    throw new AppError('input.invalid', 'Specify either a branch or a pull request.', { field: 'branch' })
  const found = await repositories.pullRequest(url, number, maxAgeMs, signal)
  const { isFork } = found
  if (!found.isOpen || (isFork && automatic))
    throw new AppError(
      'input.invalid',
      `Pull request #${number} ${found.isOpen ? 'comes from a fork and can only be built manually' : 'is closed'}.`,
      { field: 'pullRequest' },
    )
  const pullRequest = { number, title: found.title.slice(0, 200), url: found.url }
  return { mark: { of, branch: found.branch, pullRequest, isFork }, ref: isFork ? found.ref : found.branch }
}

/** Adds the variables, secrets and networks of the attached databases, so that a rebuilt preview keeps them. */
export const withDatabases = (
  base: Environment,
  current: Environment,
  databaseResources: ReturnType<typeof getDatabaseResources>,
): Environment => ({
  ...base,
  env: {
    ...base.env,
    ...Object.fromEntries(
      Object.entries(current.env).filter(([name]) => databaseResources.variables.includes(name)),
    ),
  },
  secrets: [
    ...base.secrets,
    ...current.secrets.filter((name) => databaseResources.secrets.includes(versionOf(name).base)),
  ],
  networks: [
    ...base.networks,
    ...current.networks.filter((name) => databaseResources.networks.includes(name)),
  ],
})

async function planPreview(
  engine: Engine,
  action: CreatePreviewAction,
  tools: AppTools,
  maxAgeMs: number,
  signal: AbortSignal,
) {
  const { app } = action
  const { spec, labels, record } = await readParentApp(engine, app, signal)
  const origin = await resolveOrigin(action, record.source.url, tools, maxAgeMs, signal)
  const state = await tools.clusterState(signal)
  const services = [...state.services.values()]
  const existing = previewsOf(app, services).find((each) =>
    isSameOrigin(readPreviewMark(each.labels) ?? origin.mark, origin.mark),
  )
  const mark = {
    ...origin.mark,
    pullRequest: origin.mark.pullRequest ?? readPreviewMark(existing?.labels ?? {})?.pullRequest ?? null,
  }
  const address = readAppAddress(app, labels) ?? noAddress
  const names =
    existing === undefined
      ? previewNames(mark, address.domains[0] ?? '', services)
      : { name: existing.name, domain: readAppAddress(existing.name, existing.labels)?.domains[0] ?? '' }
  if (tools.isChanging(names.name))
    throw new AppError('engine.conflict', `${names.name} is currently being deployed or removed.`, {
      hint: 'Wait for that operation to finish.',
    })
  const appEnvironment = environmentOf(spec, state)
  const base = inheritEnvironment(appEnvironment, readPreviewSettings(labels), { ...mark, ...names })
  const environment =
    existing === undefined
      ? base
      : withDatabases(
          base,
          environmentOf((await readService(engine, existing.id, signal)).Spec, state),
          getDatabaseResources(existing.name, services),
        )
  const shares = getSharedResources(appEnvironment, environment, mark.isFork ? [] : record.buildSecrets)
  const source = { ...record.source, ref: origin.ref }
  return {
    ...names,
    mark,
    source,
    record,
    address,
    environment,
    shares,
    state,
    isThere: existing !== undefined,
  }
}

/** The dialog refreshes every few seconds, so it reuses responses from the Git server for this long. */
const DIALOG_CACHE_MS = 60_000

/** Describes what `createPreview` will do. Throws any error that can be detected without cloning. */
export async function previewCreatePreview(
  engine: Engine,
  action: CreatePreviewAction,
  tools: AppTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const plan = await planPreview(engine, action, tools, DIALOG_CACHE_MS, signal)
  const { name, domain, mark, environment, isThere: exists, address } = plan
  const { secrets, networks } = environment
  await resolveAppResources(engine, plan.state, { app: name, domain, secrets, networks }, tools, '', signal)
  const removalTrigger = mark.pullRequest === null ? 'the branch is deleted' : 'the pull request closes'
  const outcome = consequence(
    'busy',
    exists
      ? `${name} will be rebuilt with the current preview settings.`
      : `${name} will run 1 task and be available ${domain === '' ? 'on a free port of every node' : `at ${domain}`}.`,
    exists
      ? 'The preview’s volumes will keep their data. Settings changed directly on the preview will be overwritten.'
      : domain === ''
        ? ''
        : `The domain must point to Traefik, for example with a DNS record for *.${address.domains[0]}.${address.user === '' ? '' : ` Visitors must sign in as ${address.user}, with the same password as for the app.`}`,
  )
  return {
    title: `Deploy ${originOf(mark)} as a preview of ${action.app}?`,
    intro: `${outcome.text} ${outcome.detail}`.trim(),
    consequences: [
      ...(mark.isFork
        ? [
            consequence(
              'bad',
              'Code from a fork will be built and run on your nodes.',
              'Review the changes first. Later commits will not be built automatically.',
            ),
          ]
        : []),
      consequence(
        'idle',
        `To change what previews share with ${action.app}, open Previews ▸ Settings on the app’s page.`,
      ),
      ...describeSharedResources(
        action.app,
        plan.shares,
        exists ? { ...environment, volumes: [] } : environment,
      ),
      consequence(
        'ok',
        `${mark.isFork ? 'The preview' : 'The preview will deploy new commits automatically. It'} will be removed when ${removalTrigger}.`,
        'The preview’s images and volumes will be removed with it.',
      ),
    ],
    confirm: exists ? 'Rebuild preview' : 'Create preview',
    note: exists ? 'To undo, switch back to the previous version.' : 'To undo, remove the preview.',
  }
}

/**
 * @throws AppError `input.invalid` for an invalid app, branch or pull request
 * @throws AppError `engine.conflict` if the requested commit is not the latest
 * @throws any error from `deployApp`
 */
export async function createPreview(
  engine: Engine,
  action: CreatePreviewAction,
  tools: AppTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { name, domain, mark, source, record, address, environment } = await planPreview(
    engine,
    action,
    tools,
    0,
    signal,
  )
  const { type, port, dockerfile } = record
  const found = await tools.repositories.inspect(source, { type, port }, signal)
  if (action.commit !== undefined && !found.commit.startsWith(action.commit))
    throw new AppError(
      'engine.conflict',
      `${originOf(mark)} has a newer commit: ${found.commit.slice(0, 7)}.`,
      {
        hint: 'Review the new changes, then try again.',
      },
    )
  const headers = { ...address.headers, 'X-Robots-Tag': 'noindex' }
  const deploy = deployAppAction.schema.parse({
    kind: 'app.deploy',
    app: name,
    preview: mark,
    source,
    context: tools.cacheContext(found.context),
    ...toBuildFields(found, dockerfile),
    port,
    replicas: 1,
    ...environment,
    ...(domain === '' ? { domain } : { address: { ...address, domains: [domain], headers } }),
    target: record.target ?? '',
    buildOn: record.buildOn,
    registry: record.registry,
    healthCheck: record.healthCheck,
    autoDeploy: !mark.isFork,
  })
  const context = { engine, tools, signal }
  await tools.preflight(await proposeAppChange(deploy, context), context)
  return deployApp(engine, deploy, tools, signal)
}
