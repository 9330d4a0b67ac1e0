// Canary deployments: a new version starts alongside the live one, receives a share of the requests through
// Traefik labels, and is then promoted or removed.
import type { ActionOf } from '../../../shared/actions/index.ts'
import {
  nextIn,
  nextLabel,
  recordIn,
  weightKey,
  weightsFor,
  type NextRecord,
} from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { AppVersion } from '../../../shared/model/app.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { followRemoval } from '../../core/actions/followRemoval.ts'
import { followService } from '../../core/actions/followService.ts'
import { takeSteps, watch, type Glimpse, type Step } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { changeService } from '../services/index.ts'
import { created, labelsOf, switched } from './appSpec.ts'
import { besideSpec, nextName, refuseUnequal, replacedBy, withWeight } from './besideSpec.ts'
import { errorLines } from './errorLines.ts'
import { findProxy } from '../../core/proxy/findProxy.ts'
import { followVersion, type NewVersion, type Start } from './followVersion.ts'
import { pause } from '../../../shared/util/pause.ts'

/** By default, Traefik polls the labels every 15 seconds. */
const traefikMs = 20_000

const untried = { grows: false, errorsBefore: null, wentBack: '' } as const

export async function findService(
  engine: Engine,
  name: string,
  signal: AbortSignal,
): Promise<RawService | null> {
  try {
    return await readService(engine, name, signal)
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.notFound') return null
    throw error
  }
}

/** Throws `engine.notFound` if the app has no canary. */
async function both(engine: Engine, app: string, signal: AbortSignal) {
  const next = await findService(engine, nextName(app), signal)
  const record = next === null ? null : nextIn(labelsOf(next.Spec))
  if (next === null || record?.app !== app)
    throw new AppError('engine.notFound', `Only one version of ${app} is running.`)
  const present = await readService(engine, app, signal)
  return { present, next, record }
}

export const besideIn = ({ services }: Pick<ClusterState, 'services'>, app: string): boolean =>
  [...services.values()].some(({ labels }) => nextIn(labels)?.app === app)

/** For changes that would apply to only one of the two versions. */
export const twoRun = (app: string): AppError =>
  new AppError('engine.conflict', `Two versions of ${app} are running.`, {
    hint: 'Replace the old version or remove the new one first.',
  })

export async function refuseOldTraefik(
  engine: Engine,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<void> {
  const proxy = await findProxy(engine, await tools.picture(signal), tools, signal)
  if (proxy?.provider !== 'swarm')
    throw new AppError(
      'input.invalid',
      'Splitting requests between versions requires Traefik 3, which this swarm does not have.',
      {
        hint: 'Set up Traefik on the Apps page, or deploy without blue-green.',
      },
    )
}

interface BesideWish {
  readonly app: string
  readonly version: AppVersion
  /** Applies the version to the app's service spec. */
  readonly wanted: (present: RawSpec) => RawSpec
  /** The X-Registry-Auth header for the image. */
  readonly registryAuth: string | undefined
  readonly check: NewVersion['check']
}

/** Creates or updates the canary and waits until it is running. A new canary that fails to start is removed. */
export async function* runBeside(
  around: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  { app, version, wanted, registryAuth, check }: BesideWish,
  ending: AbortSignal,
): AsyncGenerator<Glimpse, Exclude<Start, { state: 'superseded' }>> {
  const engine = await around.engine(ending)
  const { Spec: present } = await readService(engine, app, ending)
  const body = besideSpec(present, wanted(present), {
    app,
    version,
    since: new Date().toISOString(),
    ...untried,
  })
  const known = await findService(engine, nextName(app), ending)
  let id = known?.ID ?? ''
  if (known === null) {
    const request = {
      method: 'POST',
      path: '/services/create',
      body,
      registryAuth,
      about: `service ${nextName(app)}`,
    } as const
    id = created.parse(await engineRequest(engine, request, ending)).ID
  } else {
    const apply = ({ Spec: spec }: RawService): RawSpec =>
      withWeight({ ...spec, ...body }, app, Number(labelsOf(spec)[weightKey(app)] ?? 0))
    await changeService(engine, id, { apply, registryAuth }, ending)
  }
  const service = { id, name: nextName(app) }
  const next = { service, image: version.image, check, isNew: known === null }
  const started = yield* followVersion(next, around, tools, ending)
  // A later change, such as a new traffic split, is now responsible for the service.
  if (started.state === 'superseded') return { state: 'runs', finding: null }
  if (started.state !== 'runs' && known === null)
    await remove(await around.engine(AbortSignal.timeout(traefikMs)), id)
  return started
}

const remove = (engine: Engine, id: string): Promise<unknown> =>
  engineRequest(
    engine,
    { method: 'DELETE', path: `/services/${id}`, about: 'the new version' },
    AbortSignal.timeout(traefikMs),
  )

/** Throws `input.invalid` at `image` if no version of the app has this image. */
export async function builtVersion(engine: Engine, app: string, image: string, signal: AbortSignal) {
  const { Spec: spec, ID: id } = await readService(engine, app, signal)
  const record = recordIn(labelsOf(spec))
  const version = record?.versions.find((each) => each.image === image)
  if (record === null || version === undefined)
    throw new AppError('input.invalid', `${app} has no such version.`, { field: 'image' })
  return { spec, id, version, record }
}

/** Throws `input.invalid` if the version does not exist or Traefik cannot split requests. */
export async function startBeside(
  engine: Engine,
  action: ActionOf<'app.beside'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { app, image } = action
  const { spec, id, version, record } = await builtVersion(engine, app, image, signal)
  await refuseOldTraefik(engine, tools, signal)
  const wanted = (present: RawSpec): RawSpec => switched(present, app, version)
  besideSpec(spec, wanted(spec), { app, version, since: '', ...untried })
  const registryAuth = (await tools.logins(image)) ?? undefined
  const start: Step = {
    title: `Start ${version.commit} as a canary`,
    async *take(around, ending) {
      const next = { app, version, wanted, registryAuth, check: record }
      const started = yield* runBeside(around, tools, next, ending)
      if (started.state === 'failed') throw started.error
      return started.state === 'stopped'
        ? started
        : { state: 'done', detail: 'Running, but not receiving requests yet' }
    },
  }
  return {
    target: { kind: 'service', id, name: app },
    follow: {
      kind: 'steps',
      run: (around, ending) =>
        takeSteps(
          [start],
          {
            done: () => `Two versions of ${app} are running`,
            standing: () => `The live version of ${app} receives all requests`,
          },
          around,
          ending,
        ),
    },
    warnings: [],
    undo: { kind: 'app.settle', app, keep: 'present' },
    action,
  }
}

type Share = Pick<ActionOf<'app.share'>, 'percent' | 'grows' | 'why'>
const plainly = (percent: number): Share => ({ percent, grows: false, why: '' })

/** Updates the version that gains traffic first, so that the weights are never both zero. */
async function share(
  engine: Engine,
  app: string,
  { percent, grows, why }: Share,
  signal: AbortSignal,
): Promise<NextRecord> {
  const { present, next, record } = await both(engine, app, signal)
  refuseUnequal(app, present.Spec, next.Spec)
  const tasks = { present: replicasOf(present.Spec) ?? 1, next: replicasOf(next.Spec) ?? 1 }
  const weights = weightsFor(percent, tasks)
  const weightOf = ({ Spec: spec }: RawService): number => Number(labelsOf(spec)[weightKey(app)] ?? 1)
  const isHeld = !grows && weightOf(present) === weights.present && weightOf(next) === weights.next
  const changed: NextRecord = {
    ...record,
    since: isHeld ? record.since : new Date().toISOString(),
    grows,
    wentBack: why,
    errorsBefore:
      percent > 0 && weightOf(next) === 0
        ? await errorLines(async () => engine, present.ID, signal)
        : record.errorsBefore,
  }
  const ofNext = () =>
    changeService(
      engine,
      next.ID,
      {
        apply: ({ Spec: spec }) => {
          const weighted = withWeight(spec, app, weights.next)
          return { ...weighted, Labels: { ...labelsOf(weighted), ...nextLabel(changed) } }
        },
      },
      signal,
    )
  const ofPresent = () =>
    changeService(
      engine,
      present.ID,
      { apply: ({ Spec: spec }) => withWeight(spec, app, weights.present) },
      signal,
    )
  const steps = isHeld ? [ofNext] : percent === 0 ? [ofPresent, ofNext] : [ofNext, ofPresent]
  for (const step of steps) await step()
  return changed
}

/** Throws `engine.notFound` if there is no canary, or `engine.conflict` if the Traefik labels differ. */
export async function shareRequests(
  engine: Engine,
  action: ActionOf<'app.share'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { app, percent } = action
  const before = [...(await tools.picture(signal)).services.values()].find(({ name }) => name === app)
  const record = await share(engine, app, action, signal)
  return {
    target: { kind: 'service', id: before?.id ?? null, name: app },
    follow: {
      kind: 'nothing',
      detail: [`${percent}% of requests go to ${record.version.commit}`, action.why]
        .filter((part) => part !== '')
        .join('. '),
    },
    warnings: [],
    undo: null,
    action,
  }
}

/** Promotes or removes the canary. Throws `engine.notFound` if there is none. */
export async function settleApp(
  engine: Engine,
  action: ActionOf<'app.settle'>,
  tools: Pick<ActionTools, 'logins'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const { app, keep } = action
  const { present, next, record } = await both(engine, app, signal)
  const { version } = record
  const registryAuth = (await tools.logins(version.image)) ?? undefined
  const send = (title: string, percent: 0 | 100): Step => ({
    title,
    async *take(around, ending) {
      const { since } = await share(await around.engine(ending), app, plainly(percent), ending)
      yield { detail: 'Waiting for Traefik to apply the change' }
      await pause(Math.max(0, Date.parse(since) + traefikMs - Date.now()), ending)
      return ending.aborted ? { state: 'stopped' } : { state: 'done', detail: 'Applied by Traefik' }
    },
  })
  const replace: Step = {
    title: `Update ${app} to ${version.commit}`,
    async *take(around, ending) {
      const apply = ({ Spec: spec }: RawService): RawSpec => replacedBy(spec, next.Spec, app)
      await changeService(await around.engine(ending), present.ID, { apply, registryAuth }, ending)
      const ended = yield* watch(around, ending, followService(present.ID, false))
      if (ended === null) return { state: 'stopped' }
      if (ended.state !== 'converged') throw new AppError('engine.failed', `${app}: ${ended.detail}.`)
      return { state: 'done', detail: `${app} is running ${version.commit}` }
    },
  }
  const clear: Step = {
    title: `Remove ${nextName(app)}`,
    async *take(around, ending) {
      await remove(await around.engine(ending), next.ID)
      const ended = yield* watch(around, ending, followRemoval(next.ID, nextName(app)))
      return ended === null ? { state: 'stopped' } : { state: 'done', detail: 'Removed' }
    },
  }
  const back = send(`Send all requests to ${app}`, 0)
  return {
    target: { kind: 'service', id: present.ID, name: app },
    follow: {
      kind: 'steps',
      run: (around, ending) =>
        takeSteps(
          keep === 'present'
            ? [back, clear]
            : [send(`Send all requests to ${nextName(app)}`, 100), replace, back, clear],
          {
            done: () =>
              keep === 'next'
                ? `${app} is running only ${version.commit}`
                : `Removed the new version of ${app}`,
            standing: () => `Two versions of ${app} are still running`,
          },
          around,
          ending,
        ),
    },
    warnings: [],
    undo: null,
    action,
  }
}

const plain = { intro: '', destructive: false, typedName: null } as const

export const previewBeside = async (
  { app }: ActionOf<'app.beside'>,
  engine: Engine,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> => {
  await refuseOldTraefik(engine, tools, signal)
  return {
    ...plain,
    title: `Start this version as a canary?`,
    consequences: [
      consequence('busy', `The canary starts with as many tasks as ${app}.`, 'They receive no requests yet.'),
      consequence('ok', 'The live version is not changed.'),
    ],
    confirm: 'Start canary',
    note: 'Can be undone by removing it.',
  }
}

export const previewShare = async ({ app, percent }: ActionOf<'app.share'>): Promise<PreviewBody> => ({
  ...plain,
  title: `Send ${percent}% of requests to the new version of ${app}?`,
  consequences: [consequence('ok', 'No task restarts.', 'Traefik applies the change within 15 seconds.')],
  confirm: `Send ${percent}%`,
  note: 'Can be changed at any time.',
})

export const previewSettle = async ({ app, keep }: ActionOf<'app.settle'>): Promise<PreviewBody> =>
  keep === 'next'
    ? {
        ...plain,
        title: `Replace the old version of ${app}?`,
        consequences: [
          consequence('busy', 'The new version gets all requests, then the old tasks are replaced.'),
          consequence('ok', 'No request is dropped.', 'It takes a minute or two.'),
        ],
        confirm: 'Replace old version',
        note: 'Can be undone by switching back.',
      }
    : {
        ...plain,
        title: `Remove the new version of ${app}?`,
        consequences: [consequence('ok', 'The old version gets all requests, then the new tasks stop.')],
        confirm: 'Remove new version',
        note: 'It can be started again from the list of versions.',
      }
