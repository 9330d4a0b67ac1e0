// Runs canary deployments. A new version starts alongside the live version, and Traefik labels send it a
// share of the requests. The canary is later promoted or removed.
import type { ActionOf } from '#shared/actions/index.ts'
import {
  readCanaryRecord,
  toCanaryLabel,
  readAppRecord,
  weightKey,
  weightsFor,
  type CanaryRecord,
} from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { AppVersion } from '#shared/model/apps/app.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { watchRemoval } from '#core/actions/watchRemoval.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { runSteps, watch, type StepProgress, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { createService, removeService } from '#core/docker/api/services.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { labelsOf, withVersion } from '../appSpec.ts'
import { createCanarySpec, canaryName, assertSameRoute, promoteCanarySpec, withWeight } from './canarySpec.ts'
import { countErrorLines } from './countErrorLines.ts'
import { findProxy } from '#core/proxy/findProxy.ts'
import { watchAppRollout, type NewVersion, type StartResult } from '../deploy/watchAppRollout.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

/** How long to wait for Traefik to notice a label change. By default, Traefik polls every 15 seconds. */
const TRAEFIK_REFRESH_MS = 20_000

const INITIAL_CANARY_STATE = { grows: false, errorsBefore: null, wentBack: '' } as const

export const findService = (engine: Engine, name: string, signal: AbortSignal): Promise<RawService | null> =>
  orNull(readService(engine, name, signal))

/** Throws AppError `engine.notFound` if the app has no canary. */
async function readLiveAndCanary(engine: Engine, app: string, signal: AbortSignal) {
  const next = await findService(engine, canaryName(app), signal)
  const record = next === null ? null : readCanaryRecord(labelsOf(next.Spec))
  if (next === null || record?.app !== app)
    throw new AppError('engine.notFound', `Only one version of ${app} is running.`)
  const live = await readService(engine, app, signal)
  return { present: live, next, record }
}

export const hasCanary = ({ services }: Pick<ClusterState, 'services'>, app: string): boolean =>
  [...services.values()].some(({ labels }) => readCanaryRecord(labels)?.app === app)

/** Creates the error for a change that is not allowed while a canary is running. */
export const canaryConflictError = (app: string): AppError =>
  new AppError('engine.conflict', `Two versions of ${app} are running.`, {
    hint: 'Replace the old version or remove the new one first.',
  })

export async function requireTraefik3(
  engine: Engine,
  app: string,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<void> {
  const state = await tools.clusterState(signal)
  const { labels = {} } = [...state.services.values()].find(({ name }) => name === app) ?? {}
  const proxy = await findProxy(engine, state, tools, signal, getProxyNetwork(labels))
  if (proxy?.provider !== 'swarm')
    throw new AppError(
      'input.invalid',
      'Splitting requests between versions requires Traefik 3, which this swarm does not have.',
      {
        hint: 'Set up Traefik on the Apps page, or turn off blue-green deploys.',
      },
    )
}

interface CanaryOptions {
  readonly app: string
  readonly version: AppVersion
  /** Takes the spec of the app's live service and returns a spec that runs the new version. */
  readonly buildSpec: (live: RawSpec) => RawSpec
  /** The X-Registry-Auth header for the image. */
  readonly registryAuth: string | undefined
  readonly check: NewVersion['check']
}

/**
 * Creates or updates the canary and waits until it is running. A new canary that fails to start is removed.
 */
export async function* runCanary(
  stepTools: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  { app, version, buildSpec: applyVersion, registryAuth, check }: CanaryOptions,
  stopSignal: AbortSignal,
): AsyncGenerator<StepProgress, Exclude<StartResult, { state: 'superseded' }>> {
  const engine = await stepTools.engine(stopSignal)
  const { Spec: live } = await readService(engine, app, stopSignal)
  const body = createCanarySpec(live, applyVersion(live), {
    app,
    version,
    since: new Date().toISOString(),
    ...INITIAL_CANARY_STATE,
  })
  const existing = await findService(engine, canaryName(app), stopSignal)
  let id = existing?.ID ?? ''
  if (existing === null) {
    const options = { registryAuth, about: `service ${canaryName(app)}` }
    id = (await createService(engine, body, stopSignal, options)).id
  } else {
    // The requests were approved for the canary's earlier version.
    if (!(yield* moveTraffic(engine, app, 0, stopSignal))) return { state: 'stopped' }
    // Someone may have changed the split during the wait, and the weights must not both become zero.
    await applySplit(engine, app, fixedSplit(0), stopSignal)
    const apply = ({ Spec: spec }: RawService): RawSpec => ({ ...spec, ...body })
    await updateServiceSpec(engine, id, { apply, registryAuth }, stopSignal)
  }
  const service = { id, name: canaryName(app) }
  const next = { service, image: version.image, check, isNew: existing === null }
  let startResult = yield* watchAppRollout(next, stepTools, tools, stopSignal)
  // Another change, such as a new traffic split, is not a failure if it keeps the version.
  while (startResult.state === 'superseded') {
    const current = await orNull(readService(await stepTools.engine(stopSignal), id, stopSignal))
    if (current === null || imageOf(current.Spec) !== imageOf(body))
      throw new AppError('engine.conflict', `${service.name}: ${startResult.detail}.`, {
        hint: 'Check which version the app runs, and deploy again if needed.',
      })
    startResult = yield* watchAppRollout(next, stepTools, tools, stopSignal)
  }
  if (startResult.state !== 'runs' && existing === null)
    await removeNewVersion(await stepTools.engine(abortAfter(TRAEFIK_REFRESH_MS)), id)
  return startResult
}

const removeNewVersion = (engine: Engine, id: string): Promise<unknown> =>
  removeService(engine, id, abortAfter(TRAEFIK_REFRESH_MS), { about: 'the new version' })

/** Throws AppError `input.invalid` for the `image` field if no version of the app has this image. */
export async function findBuiltVersion(engine: Engine, app: string, image: string, signal: AbortSignal) {
  const { Spec: spec, ID: id } = await readService(engine, app, signal)
  const record = readAppRecord(labelsOf(spec))
  const version = record?.versions.find((each) => each.image === image)
  if (record === null || version === undefined)
    throw new AppError('input.invalid', `${app} has no such version.`, { field: 'image' })
  return { spec, id, version, record }
}

/** Throws AppError `input.invalid` if the version does not exist or Traefik cannot split requests. */
export async function startCanary(
  engine: Engine,
  action: ActionOf<'app.beside'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { app, image } = action
  const { spec, id, version, record } = await findBuiltVersion(engine, app, image, signal)
  await requireTraefik3(engine, app, tools, signal)
  const applyVersion = (live: RawSpec): RawSpec => withVersion(live, app, version)
  createCanarySpec(spec, applyVersion(spec), { app, version, since: '', ...INITIAL_CANARY_STATE })
  const registryAuth = (await tools.logins(image)) ?? undefined
  const start: Step = {
    title: `Start ${version.commit} as a canary`,
    async *run(stepTools, stopSignal) {
      const next = { app, version, buildSpec: applyVersion, registryAuth, check: record }
      const startResult = yield* runCanary(stepTools, tools, next, stopSignal)
      if (startResult.state === 'failed') throw startResult.error
      return startResult.state === 'stopped'
        ? startResult
        : { state: 'done', detail: 'Running, but not receiving requests yet' }
    },
  }
  return {
    target: { kind: 'service', id, name: app },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        runSteps(
          [start],
          {
            done: () => `Two versions of ${app} are running`,
            describeState: () => `The live version of ${app} receives all requests`,
          },
          stepTools,
          stopSignal,
        ),
    },
    warnings: [],
    undo: { kind: 'app.settle', app, keep: 'present' },
    action,
  }
}

type TrafficSplit = Pick<ActionOf<'app.share'>, 'percent' | 'grows' | 'why'>
const fixedSplit = (percent: number): TrafficSplit => ({ percent, grows: false, why: '' })

/**
 * Sets the Traefik weights of the live version and the canary. The version that gains traffic is updated
 * first, so that the weights are never both zero.
 */
async function applySplit(
  engine: Engine,
  app: string,
  { percent, grows, why }: TrafficSplit,
  signal: AbortSignal,
): Promise<CanaryRecord> {
  const { present: live, next, record } = await readLiveAndCanary(engine, app, signal)
  if (percent > 0) assertSameRoute(app, live.Spec, next.Spec)
  const tasks = { present: replicasOf(live.Spec) ?? 1, next: replicasOf(next.Spec) ?? 1 }
  const weights = weightsFor(percent, tasks)
  const weightOf = ({ Spec: spec }: RawService): number => Number(labelsOf(spec)[weightKey(app)] ?? 1)
  const isUnchanged = !grows && weightOf(live) === weights.present && weightOf(next) === weights.next
  const updatedRecord: CanaryRecord = {
    ...record,
    since: isUnchanged ? record.since : new Date().toISOString(),
    grows,
    wentBack: why,
    errorsBefore:
      percent > 0 && weightOf(next) === 0
        ? await countErrorLines(async () => engine, live.ID, signal)
        : record.errorsBefore,
  }
  const updateCanary = () =>
    updateServiceSpec(
      engine,
      next.ID,
      {
        apply: ({ Spec: spec }) => {
          const weighted = withWeight(spec, app, weights.next)
          return { ...weighted, Labels: { ...labelsOf(weighted), ...toCanaryLabel(updatedRecord) } }
        },
      },
      signal,
    )
  const updateLive = () =>
    updateServiceSpec(
      engine,
      live.ID,
      { apply: ({ Spec: spec }) => withWeight(spec, app, weights.present) },
      signal,
    )
  const steps = isUnchanged
    ? [updateCanary]
    : percent === 0
      ? [updateLive, updateCanary]
      : [updateCanary, updateLive]
  for (const step of steps) await step()
  return updatedRecord
}

/** Sends all requests to one version, and waits for Traefik. Returns false if the signal aborts first. */
async function* moveTraffic(engine: Engine, app: string, percent: 0 | 100, signal: AbortSignal) {
  const { since } = await applySplit(engine, app, fixedSplit(percent), signal)
  yield { detail: 'Waiting for Traefik to apply the change' }
  await pause(Math.max(0, Date.parse(since) + TRAEFIK_REFRESH_MS - Date.now()), signal)
  return !signal.aborted
}

/**
 * @throws AppError `engine.notFound` if there is no canary
 * @throws AppError `engine.conflict` if the canary and the live version have different Traefik labels
 */
export async function splitTraffic(
  engine: Engine,
  action: ActionOf<'app.share'>,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { app, percent } = action
  const before = [...(await tools.clusterState(signal)).services.values()].find(({ name }) => name === app)
  const record = await applySplit(engine, app, action, signal)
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

/** Promotes or removes the canary. Throws AppError `engine.notFound` if the app has no canary. */
export async function finishCanary(
  engine: Engine,
  action: ActionOf<'app.settle'>,
  tools: Pick<ActionTools, 'logins'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { app, keep } = action
  const { present: live, next, record } = await readLiveAndCanary(engine, app, signal)
  const { version } = record
  const registryAuth = (await tools.logins(version.image)) ?? undefined
  const createTrafficStep = (title: string, percent: 0 | 100): Step => ({
    title,
    async *run(stepTools, stopSignal) {
      const isApplied = yield* moveTraffic(await stepTools.engine(stopSignal), app, percent, stopSignal)
      return isApplied ? { state: 'done', detail: 'Applied by Traefik' } : { state: 'stopped' }
    },
  })
  const replace: Step = {
    title: `Update ${app} to ${version.commit}`,
    async *run(stepTools, stopSignal) {
      const apply = ({ Spec: spec }: RawService): RawSpec => promoteCanarySpec(spec, next.Spec, app)
      await updateServiceSpec(
        await stepTools.engine(stopSignal),
        live.ID,
        { apply, registryAuth },
        stopSignal,
      )
      const outcome = yield* watch(stepTools, stopSignal, watchServiceUpdate(live.ID, false))
      if (outcome === null) return { state: 'stopped' }
      if (outcome.state !== 'converged') throw new AppError('engine.failed', `${app}: ${outcome.detail}.`)
      return { state: 'done', detail: `${app} is running ${version.commit}` }
    },
  }
  const removeCanary: Step = {
    title: `Remove ${canaryName(app)}`,
    async *run(stepTools, stopSignal) {
      await removeNewVersion(await stepTools.engine(stopSignal), next.ID)
      const outcome = yield* watch(stepTools, stopSignal, watchRemoval(next.ID, canaryName(app)))
      return outcome === null ? { state: 'stopped' } : { state: 'done', detail: 'Removed' }
    },
  }
  const sendToLive = createTrafficStep(`Send all requests to ${app}`, 0)
  return {
    target: { kind: 'service', id: live.ID, name: app },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        runSteps(
          keep === 'present'
            ? [sendToLive, removeCanary]
            : [
                createTrafficStep(`Send all requests to ${canaryName(app)}`, 100),
                replace,
                sendToLive,
                removeCanary,
              ],
          {
            done: () =>
              keep === 'next'
                ? `${app} now runs only version ${version.commit}`
                : `Removed the new version of ${app}`,
            describeState: () => `Two versions of ${app} are still running`,
          },
          stepTools,
          stopSignal,
        ),
    },
    warnings: [],
    undo: null,
    action,
  }
}

export const previewCanary = async (
  { app }: ActionOf<'app.beside'>,
  engine: Engine,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> => {
  await requireTraefik3(engine, app, tools, signal)
  return {
    title: `Start this version as a canary?`,
    consequences: [
      consequence(
        'busy',
        `The canary will start with as many tasks as ${app}.`,
        'The new tasks will not receive requests yet.',
      ),
      consequence('ok', 'The live version will not change.'),
    ],
    confirm: 'Start canary',
    note: 'To undo, remove the canary.',
  }
}

export const previewTrafficSplit = async ({ app, percent }: ActionOf<'app.share'>): Promise<PreviewBody> => ({
  title: `Send ${percent}% of requests to the new version of ${app}?`,
  consequences: [
    consequence('ok', 'No tasks will be restarted.', 'Traefik will apply the change within 15 seconds.'),
  ],
  confirm: `Send ${percent}%`,
  note: 'You can change the percentage at any time.',
})

export const previewFinishCanary = async ({ app, keep }: ActionOf<'app.settle'>): Promise<PreviewBody> =>
  keep === 'next'
    ? {
        title: `Replace the old version of ${app}?`,
        consequences: [
          consequence(
            'busy',
            'All requests will go to the new version, then the old tasks will be replaced.',
          ),
          consequence('ok', 'No requests will be dropped.', 'The replacement will take a minute or two.'),
        ],
        confirm: 'Replace old version',
        note: 'To undo, switch back to the previous version.',
      }
    : {
        title: `Remove the new version of ${app}?`,
        consequences: [
          consequence('ok', 'All requests will go to the old version, then the new tasks will stop.'),
        ],
        confirm: 'Remove new version',
        note: 'You can start this version again from the list of versions.',
      }
