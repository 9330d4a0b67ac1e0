// Creates a preview: resolves its branch and environment, then deploys it like any other app.
import { buildOf } from '../deployNewest.ts'
import { deployApp as deployWish } from '../../../../shared/actions/apps.ts'
import type { ActionOf } from '../../../../shared/actions/index.ts'
import { addressIn } from '../../../../shared/apps/appAddress.ts'
import {
  isSameOrigin,
  markIn,
  originOf,
  previewNames,
  previewSettingsIn,
  previewsOf,
} from '../../../../shared/apps/appPreviews.ts'
import { recordIn } from '../../../../shared/apps/appRecord.ts'
import { fromDatabases } from '../../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { PreviewMark } from '../../../../shared/model/appPreview.ts'
import type { Accepted } from '../../../core/actions/accepted.ts'
import { consequence } from '../../../core/actions/consequence.ts'
import type { PreviewBody } from '../../../core/actions/define.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readService } from '../../../core/state/read/rawService.ts'
import { labelsOf } from '../appSpec.ts'
import { noAddress } from '../../../core/proxy/proxy.ts'
import { deployApp } from '../deployApp.ts'
import { lookAround } from '../lookAround.ts'
import type { AppTools } from '../tools.ts'
import { environmentOf, inherited, sharesInWords, sharesOf, type Environment } from './inherit.ts'

type MakePreview = ActionOf<'app.preview'>

/** Throws `engine.notFound`, or `input.invalid` if the app is itself a preview. */
export async function previewedApp(engine: Engine, app: string, signal: AbortSignal) {
  const { Spec: spec } = await readService(engine, app, signal)
  const labels = labelsOf(spec)
  const record = recordIn(labels)
  if (record === null) throw new AppError('engine.notFound', `There is no app ${app}.`)
  const mark = markIn(labels)
  if (mark !== null)
    throw new AppError('input.invalid', `${app} is already a preview.`, {
      field: 'app',
      hint: `Create the preview from ${mark.of} instead.`,
    })
  return { spec, labels, record }
}

/** Resolves the requested branch or pull request to a Git ref. Throws `input.invalid` or `git.*`. */
async function originAsked(
  { app: of, branch, pullRequest: number, automatic }: MakePreview,
  url: string,
  { repositories }: AppTools,
  maxAgeMs: number,
  signal: AbortSignal,
): Promise<{ readonly mark: PreviewMark; readonly ref: string }> {
  if (branch !== undefined && number === undefined) {
    // Verify that it is a branch, because Git would also accept a tag, a commit or a fork's ref.
    const isBranch = maxAgeMs > 0 || (await repositories.branches(url, signal, branch)).commits.has(branch)
    if (!isBranch)
      throw new AppError('input.invalid', `The repository has no branch ${branch}.`, { field: 'branch' })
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

/** A rebuilt preview keeps the databases that were attached to it. */
const withDatabases = (
  given: Environment,
  present: Environment,
  own: ReturnType<typeof fromDatabases>,
): Environment => ({
  ...given,
  env: {
    ...given.env,
    ...Object.fromEntries(Object.entries(present.env).filter(([name]) => own.variables.includes(name))),
  },
  secrets: [...given.secrets, ...present.secrets.filter((name) => own.secrets.includes(name))],
  networks: [...given.networks, ...present.networks.filter((name) => own.networks.includes(name))],
})

async function planPreview(
  engine: Engine,
  wish: MakePreview,
  tools: AppTools,
  maxAgeMs: number,
  signal: AbortSignal,
) {
  const { app } = wish
  const { spec, labels, record } = await previewedApp(engine, app, signal)
  const asked = await originAsked(wish, record.source.url, tools, maxAgeMs, signal)
  const state = await tools.picture(signal)
  const services = [...state.services.values()]
  const existing = previewsOf(app, services).find((each) =>
    isSameOrigin(markIn(each.labels) ?? asked.mark, asked.mark),
  )
  const mark = {
    ...asked.mark,
    pullRequest: asked.mark.pullRequest ?? markIn(existing?.labels ?? {})?.pullRequest ?? null,
  }
  const address = addressIn(app, labels) ?? noAddress
  const names =
    existing === undefined
      ? previewNames(mark, address.domains[0] ?? '', services)
      : { name: existing.name, domain: addressIn(existing.name, existing.labels)?.domains[0] ?? '' }
  if (tools.isChanging(names.name))
    throw new AppError('engine.conflict', `${names.name} is currently being deployed or removed.`, {
      hint: 'Wait for that operation to finish.',
    })
  const own = environmentOf(spec, state)
  const given = inherited(own, previewSettingsIn(labels), { ...mark, ...names })
  const environment =
    existing === undefined
      ? given
      : withDatabases(
          given,
          environmentOf((await readService(engine, existing.id, signal)).Spec, state),
          fromDatabases(existing.name, services),
        )
  const shares = sharesOf(own, environment, mark.isFork ? [] : record.buildSecrets)
  const source = { ...record.source, ref: asked.ref }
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

/** The dialog refreshes every few seconds, so it uses cached responses. */
const dialogAgeMs = 60_000

/** Throws the `createPreview` errors that can be detected without cloning. */
export async function previewMaking(
  engine: Engine,
  wish: MakePreview,
  tools: AppTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const plan = await planPreview(engine, wish, tools, dialogAgeMs, signal)
  const { name, domain, mark, environment, isThere, address } = plan
  const { secrets, networks } = environment
  await lookAround(engine, plan.state, { app: name, domain, secrets, networks }, tools, '', signal)
  const end = mark.pullRequest === null ? 'the branch is deleted' : 'the pull request closes'
  return {
    title: `Preview ${originOf(mark)} of ${wish.app}?`,
    intro: mark.isFork ? '' : `Change what it shares under Previews ▸ Settings on the page of ${wish.app}.`,
    consequences: [
      ...(mark.isFork
        ? [
            consequence(
              'bad',
              'Code from a fork is built and run on your nodes.',
              'Review the changes first. Later commits are not built automatically.',
            ),
          ]
        : []),
      consequence(
        'busy',
        isThere
          ? `${name} is rebuilt with the current preview settings.`
          : `${name} starts 1 task, ${domain === '' ? 'on a free port of every node' : `at ${domain}`}.`,
        isThere
          ? 'Its volumes keep their data. Changes to its own settings are replaced.'
          : domain === ''
            ? ''
            : `The domain must point to Traefik, for example with a DNS record for *.${address.domains[0]}.${address.user === '' ? '' : ` It asks for the password of ${address.user}.`}`,
      ),
      ...sharesInWords(wish.app, plan.shares, isThere ? { ...environment, volumes: [] } : environment),
      consequence(
        'ok',
        `${mark.isFork ? 'It' : 'It deploys new commits and'} is removed when ${end}.`,
        'Its images and volumes are removed with it.',
      ),
    ],
    confirm: isThere ? 'Rebuild preview' : 'Create preview',
    destructive: false,
    typedName: null,
    note: isThere ? 'Can be undone by switching back.' : 'Can be undone with Remove.',
  }
}

/** Throws `input.invalid`, `engine.conflict` if the requested commit is not the latest, or a `deployApp` error. */
export async function makePreview(
  engine: Engine,
  wish: MakePreview,
  tools: AppTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { name, domain, mark, source, record, address, environment } = await planPreview(
    engine,
    wish,
    tools,
    0,
    signal,
  )
  const { type, port, dockerfile } = record
  const found = await tools.repositories.look(source, { type, port }, signal)
  if (wish.commit !== undefined && !found.commit.startsWith(wish.commit))
    throw new AppError(
      'engine.conflict',
      `${originOf(mark)} has a newer commit: ${found.commit.slice(0, 7)}.`,
      {
        hint: 'Review the new changes, then try again.',
      },
    )
  const headers = { ...address.headers, 'X-Robots-Tag': 'noindex' }
  const deploy = deployWish.schema.parse({
    kind: 'app.deploy',
    app: name,
    preview: mark,
    source,
    context: tools.keepContext(found.context),
    ...buildOf(found, dockerfile),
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
  return deployApp(engine, deploy, tools, signal)
}
