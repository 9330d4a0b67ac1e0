// Volume options are immutable, so a migration creates a new volume, optionally copies the data, switches the
// services over one by one, and optionally removes the old volume.
import { AppError } from '../../../shared/errors.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import { lowerFirst } from '../../../shared/text/words.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import { stallError, TASK_STOP_TIMEOUT_MS } from '../../core/actions/deadlines.ts'
import type { Asked } from '../../core/actions/define.ts'
import { followService } from '../../core/actions/followService.ts'
import { takeSteps, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { each as forEachLimited } from '../../core/jobs/several.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'
import { copyData } from './copyData.ts'
import { migrationPlan, type MigrateAction, type MigrationPlan } from './migrationPlan.ts'
import { movedSpec, moving } from './moveService.ts'
import { removingOld } from './removeOldVolume.ts'
import { placeOf } from './sharePlace.ts'
import { checkShareTarget } from './shareTarget.ts'
import { holding, startingAgain, stopping, type StoppedService } from './stopServices.ts'
import { wouldMix, type Place } from './takenName.ts'
import { createVolume, holdersOf, removeVolume, type Holder } from './volumeVerbs.ts'

/** Changes nothing until the first step. Errors: `data.atRisk` if `copy` is omitted, or any from `planMigration`. */
export async function migrateVolume(action: MigrateAction, asked: Asked): Promise<Accepted> {
  const { tools } = asked
  const { volume, name, stackFile } = action
  const state = await tools.picture(asked.signal)
  const plan = await migrationPlan(asked.engine, state, action, tools, asked.signal)
  if (action.copy === undefined) throw copyNotChosen(action, plan)
  const moved: string[] = []
  const warnings = new Set<string>()
  const pinned = [...plan.stops, ...plan.holds]
  const steps: Step[] = [
    ...(placeOf(plan.wish) === null ? [] : [testingTarget(plan, action, tools)]),
    ...plan.stops.map((service) => stopping(service, tools.secondTasks)),
    ...plan.holds.map((service) => holding(service, tools.secondTasks)),
    ...copySteps(plan, action, tools),
    ...plan.services.map(({ id, name: service, move }) =>
      moving(
        { id, name: service },
        move,
        (fileWarnings) => {
          moved.push(service)
          for (const warning of fileWarnings)
            warnings.add(
              `The next deploy would move ${service} back to ${volume}: ${lowerFirst(warning).replace(/\.$/, '')}`,
            )
        },
        (engine, signal) =>
          tools.stackFile.keeper({ engine, tools, signal }, { service: id, stackFile }, (spec) =>
            movedSpec(spec, move),
          ),
        tools,
      ),
    ),
    ...(pinned.length === 0 ? [] : [startingAgain(pinned, tools.secondTasks)]),
    ...plan.stops.map(checkingRuns),
    ...(action.removeOld ? plan.scene.held.map(({ node }) => removingOld(node, volume, tools)) : []),
  ]
  const total = plan.services.length
  const withWarnings = (text: string): string => [text, ...warnings].join('. ')
  const closing = {
    done: () =>
      total === 0
        ? `${name} is ready; no service mounted ${volume}`
        : withWarnings(
            `${listed(moved) || counted(0, 'service')} ${moved.length === 1 ? 'uses' : 'use'} ${name} now`,
          ),
    standing: () => {
      if (moved.length === 0) return `No service was moved; ${volume} is still in use`
      const rest =
        moved.length < total
          ? `the others still use ${volume}`
          : `to undo this, migrate ${name} to ${volume} without copying`
      return withWarnings(`${moved.length} of ${counted(total, 'service')} moved (${listed(moved)}); ${rest}`)
    },
  }
  return {
    target: { kind: 'volume', id: volume, name: volume },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    action,
  }
}

function copyNotChosen({ volume, name }: MigrateAction, { services }: MigrationPlan): AppError {
  const hint = `Send "copy": true and an "image" to copy the data, or "copy": false to use ${name} without it.`
  const dataRisks = services.map((service): DataRisk => ({
    service: service.name,
    volumes: [volume],
    text: `${service.name} would mount ${name} instead of ${volume}.`,
    detail: hint,
  }))
  return new AppError(
    'data.atRisk',
    `Nothing was changed. The request does not say whether to copy the data of ${volume} to ${name}.`,
    { field: 'copy', hint, details: { dataRisks } },
  )
}

const MAX_PARALLEL_TESTS = 8

/** Finds a wrong path, a refused login or a name conflict while the services still run. */
function testingTarget(
  { wish, scene, copies, services }: MigrationPlan,
  { volume, image: chosen = '', createFolder = false }: MigrateAction,
  tools: ActionTools,
): Step {
  const { logins } = tools
  const image = chosen === '' ? (services[0]?.image ?? '') : chosen
  const inUse = scene.held.filter(
    (each) => copies.includes(each) || each.holders.some(({ running }) => running),
  )
  const [first, ...others] = (inUse.length > 0 ? inUse : scene.held.slice(0, 1)).map(({ node }) => node)
  return {
    title: `Test ${wish.name}`,
    async *take(_: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      if (first === undefined || image === '')
        return { state: 'skipped', detail: 'There is no node or image to test it with' }
      const target = { options: wish.options, image, logins, createFolder }
      const test = async ({ id }: Place) => checkShareTarget(await tools.nodeHost(id, signal), target, signal)
      try {
        // One node goes first, because it may have to create the folder.
        const { created } = await test(first)
        await forEachLimited(others, MAX_PARALLEL_TESTS, async (node) => void (await test(node)))
        for (const { node } of copies) {
          const check = { from: volume, to: wish, mode: 'check', image, logins } as const
          yield* copyData(await tools.nodeHost(node.id, signal), check, signal)
        }
        return { state: 'done', detail: created ? 'Created the folder' : 'It can be mounted' }
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        // The service's own image may have no shell, which says nothing about the share.
        const isInconclusive =
          error instanceof AppError && !['volume.mountFailed', 'timeout'].includes(error.code)
        if (chosen !== '' || createFolder || !isInconclusive) throw error
        return { state: 'skipped', detail: `Not tested: ${error.message}` }
      }
    },
  }
}

const POLL_INTERVAL_MS = 500

/** A container can still write during its stop grace period, after its service has reached 0 replicas. */
async function waitForExit(
  { scene, stops }: MigrationPlan,
  volume: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<void> {
  const isWriting = ({ name, running, task }: Holder): boolean =>
    running && task && stops.some((service) => name.startsWith(`${service.name}.`))
  for (const { node } of scene.held) {
    const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
    await waitUntil({
      read: () => holdersOf(engine, volume, signal),
      isDone: (holders) => !holders.some(isWriting),
      intervalMs: POLL_INTERVAL_MS,
      timeoutMs: TASK_STOP_TIMEOUT_MS,
      timeoutError: () =>
        stallError(TASK_STOP_TIMEOUT_MS, `a container on ${node.hostname} still uses ${volume}`),
      signal,
      attemptAfterAbort: true,
    })
  }
}

/** A service that was moved while stopped has not yet shown that it works with the new volume. */
const checkingRuns = ({ id, name }: StoppedService): Step => ({
  title: `Check ${name}`,
  async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
    const ended = yield* watch(tools, signal, followService(id, false))
    if (ended === null) return { state: 'stopped' }
    if (ended.state === 'converged') return { state: 'done', detail: ended.detail }
    if (ended.state === 'superseded') return { state: 'superseded', detail: ended.detail }
    throw new AppError('engine.failed', `${name} is not running with the new volume. ${ended.detail}.`, {
      hint: `Open ${name} to see the state of its tasks.`,
    })
  },
})

const removingMs = 10_000

/**
 * One step per node. The target must be a new volume, because mixing old and new files would corrupt a database.
 * If a step fails or is stopped, the new volumes are removed so that the name is free for another attempt.
 */
function copySteps(
  plan: MigrationPlan,
  { volume: from, image = '' }: MigrateAction,
  tools: Pick<ActionTools, 'nodeHost' | 'logins'>,
): Step[] {
  const { copies, wish: to, goOn, stops } = plan
  const made: Place[] = []
  const mode = goOn.length === 0 ? 'verify' : 'copy'
  return copies.map(({ node }) => ({
    title: `Copy on ${node.hostname}`,
    async *take(_: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      try {
        if (made.length === 0 && stops.length > 0) {
          yield { detail: 'Waiting for the stopped containers to exit' }
          await waitForExit(plan, from, tools, signal)
        }
        yield { detail: `Creating ${to.name}` }
        const host = await tools.nodeHost(node.id, signal)
        const isNew = await createVolume(await host.engine(signal), to, signal)
        if (!isNew) throw wouldMix(to.name, [node.hostname])
        made.push(node)
        yield { detail: `Copying ${from} to ${to.name}` }
        yield* copyData(host, { from, to, mode, image, logins: tools.logins }, signal)
      } catch (error) {
        await removeMade()
        if (signal.aborted) return { state: 'stopped' }
        throw error
      }
      return {
        state: 'done',
        detail:
          mode === 'verify'
            ? 'Copied and verified'
            : `Copied, but not verified: ${listed(goOn)} kept running`,
      }
    },
  }))

  async function removeMade(): Promise<void> {
    const late = AbortSignal.timeout(removingMs)
    // A volume that cannot be removed now is reported when its name is used again.
    await Promise.allSettled(
      made.map(async ({ id }) =>
        removeVolume(await (await tools.nodeHost(id, late)).engine(late), to.name, true, late),
      ),
    )
  }
}
