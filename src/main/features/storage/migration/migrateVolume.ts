// Volume options cannot be changed, so a migration replaces the volume:
// 1. Create a new volume.
// 2. Optionally copy the data.
// 3. Switch the services to the new volume, one at a time.
// 4. Optionally unpin the services, and remove the old volume.
import { AppError } from '#shared/errors.ts'
import { ACCEPT_DATA_LOSS } from '#shared/fix.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { lowerFirst } from '#shared/text/strings.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import { stallError, TASK_STOP_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { runSteps, watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { whileNodesRespond } from '#core/actions/whileNodesRespond.ts'
import { forEachConcurrent as forEachLimited } from '#core/jobs/forEachConcurrent.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { copyVolumeData, maySquash } from './copyVolumeData.ts'
import { planMigration, type MigrateAction, type MigrationPlan, proposeMigration } from './migrationPlan.ts'
import { movedSpec, moveServiceStep } from './switchVolume.ts'
import { removeOldVolumeStep } from './removeOldVolume.ts'
import { getVolumeLocation } from '../volumes/volumeLocation.ts'
import {
  checkShareAccess,
  checkShareMount,
  containerRunner,
  removeEmptyFolder,
} from '../mounts/checkShareMount.ts'
import { pinServiceStep, restartServicesStep, stopServiceStep, type StoppedService } from '../stopServices.ts'
import { volumeExistsError, type NodeRef } from '../volumes/checkVolumeName.ts'
import { describeLeftoverVolume } from '../volumes/leftoverVolume.ts'
import {
  createVolume,
  listVolumeContainers,
  removeVolume,
  type VolumeContainer,
} from '../volumes/volumeApi.ts'
import { listCurrentNodes, testOtherNodesSteps } from './testOtherNodes.ts'
import { withWayBack } from './failedSwitch.ts'
import { describeKeptPin, unpinnedSpec, unpinStep } from './unpinMigrated.ts'

/**
 * Plans the migration and returns its steps without running them. Throws AppError `data.atRisk`
 * if the action does not say whether to copy the data.
 */
export async function migrateVolume(action: MigrateAction, context: ActionContext): Promise<AcceptedAction> {
  const { tools } = context
  const { volume, name, stackFile } = action
  const state = await tools.clusterState(context.signal)
  const plan = await planMigration(context.engine, state, action, tools, context.signal)
  if (action.copy === undefined) throw copyNotChosenError(action, plan)
  const [risk] = plan.dataRisks
  if (risk !== undefined && (action.acceptDataLoss !== true || tools.caller.ruleId !== undefined))
    throw new AppError('data.atRisk', `Nothing was changed. ${risk.text}`, {
      hint: risk.detail,
      fixes: [ACCEPT_DATA_LOSS],
      details: { dataRisks: plan.dataRisks },
    })
  await tools.preflight(await proposeMigration(plan, context), context)
  const movedServices: string[] = []
  const unpinned: string[] = []
  const unsaved = new Set<string>()
  const warnings = new Set<string>()
  const keptPins = new Set<string>()
  const constrainedServices = [...plan.stops, ...plan.servicesToConstrain]
  // An NFS export squashes root unless the test shows otherwise.
  const services = plan.services.map((each) => ({
    ...each,
    move: { ...each.move, noCopy: isNfs(plan.newVolume) },
  }))
  const onRootAccess = (): void => {
    for (const { move } of services) move.noCopy = false
  }
  const needsTest = getVolumeLocation(plan.newVolume) !== null || plan.copies.some(maySquash)
  const steps: Step[] = [
    ...(needsTest ? [testTargetStep(plan, action, tools, onRootAccess)] : []),
    ...testOtherNodesSteps(plan, action, state, tools, (warning, blocked) => {
      warnings.add(warning)
      for (const id of blocked) keptPins.add(id)
    }),
    ...plan.stops.map((service) => stopServiceStep(service, tools.replicaJournal)),
    ...plan.servicesToConstrain.map((service) => pinServiceStep(service, tools.replicaJournal)),
    ...copySteps(plan, action, tools, (warning) => warnings.add(warning)),
    ...services.map(({ id, name: service, move }) =>
      moveServiceStep(
        { id, name: service },
        move,
        (fileWarnings, hostWarnings) => {
          for (const warning of hostWarnings) warnings.add(warning.replace(/\.$/, ''))
          movedServices.push(service)
          if (fileWarnings.length > 0) unsaved.add(id)
          for (const warning of fileWarnings)
            warnings.add(
              `The next deploy would move ${service} back to ${volume}: ${lowerFirst(warning).replace(/\.$/, '')}`,
            )
        },
        (engine, signal) =>
          tools.stackFile.prepareWrite({ engine, tools, signal }, { service: id, stackFile }, (spec) =>
            movedSpec(spec, move),
          ),
        tools,
      ),
    ),
    ...(constrainedServices.length === 0
      ? []
      : [restartServicesStep(constrainedServices, tools.replicaJournal)]),
    ...plan.stops.map(checkMigratedServiceStep),
    ...plan.pins.removed.map((service) =>
      unpinStep(
        service,
        volume,
        (engine, signal) => {
          // A file that still has the old volume needs its pin.
          const request = { service: service.id, stackFile: stackFile && !unsaved.has(service.id) }
          return tools.stackFile.prepareWrite({ engine, tools, signal }, request, unpinnedSpec)
        },
        (fileWarnings) => {
          unpinned.push(service.name)
          if (unsaved.has(service.id))
            warnings.add(`Also remove the pin of ${service.name} from its stack file`)
          for (const warning of fileWarnings)
            warnings.add(
              `The next deploy would pin ${service.name} again: ${lowerFirst(warning).replace(/\.$/, '')}`,
            )
        },
        () => keptPins.has(service.id),
      ),
    ),
  ]
  const removals = action.removeOld
    ? plan.usage.instances.map(({ node }) => removeOldVolumeStep(node, volume, tools))
    : []
  const total = plan.services.length
  const withWarnings = (text: string): string =>
    [text, ...(unpinned.length > 0 ? [`Unpinned ${formatList(unpinned)}`] : []), ...warnings].join('. ')
  const summary = {
    done: () =>
      total === 0
        ? `${name} is ready; no service was using ${volume}`
        : withWarnings(
            `${formatList(movedServices) || pluralize(0, 'service')} now ${movedServices.length === 1 ? 'uses' : 'use'} ${name}`,
          ),
    describeState: () => {
      if (movedServices.length === 0) return withWarnings(`No service was moved; ${volume} is still in use`)
      const rest =
        movedServices.length < total
          ? `any service that was not moved still uses ${volume}`
          : `to undo this, migrate ${name} to ${volume} without copying`
      return withWarnings(
        `${movedServices.length} of ${pluralize(total, 'service')} moved (${formatList(movedServices)}); ${rest}`,
      )
    },
  }
  return {
    target: { kind: 'volume', id: volume, name: volume },
    follow: {
      kind: 'steps',
      run: (each, stop) =>
        withWayBack(
          runSteps([...steps, ...removals], summary, each, stop),
          { action, plan, reversibleSteps: steps.length },
          each,
          stop,
        ),
    },
    advice: () => plan.pins.kept.flatMap((service) => describeKeptPin(service, state)),
    warnings: plan.warnings,
    undo: null,
    action,
  }
}

function copyNotChosenError({ volume, name }: MigrateAction, { services }: MigrationPlan): AppError {
  const hint = `To copy the data, send "copy": true and a helper image in "image". To use ${name} as it is, send "copy": false.`
  const dataRisks = services.map((service): DataRisk => ({
    service: service.name,
    volumes: [volume],
    text: `${service.name} would mount ${name} instead of ${volume}.`,
    detail: hint,
  }))
  return new AppError(
    'data.atRisk',
    `Nothing was changed. The request must specify whether to copy the data of ${volume} to ${name}.`,
    { field: 'copy', hint, details: { dataRisks } },
  )
}

const isNfs = ({ driver, options }: MigrationPlan['newVolume']): boolean =>
  volumeKind(driver, options) === 'nfs'

const MAX_PARALLEL_TESTS = 8

/** Runs before any service is stopped, to catch a wrong path, bad credentials, and unreadable or conflicting files. */
function testTargetStep(
  plan: MigrationPlan,
  { volume, image: requestedImage = '', createFolder = false }: MigrateAction,
  tools: ActionTools,
  onRootAccess: () => void,
): Step {
  const { newVolume: request, copies, services, rootDatabase } = plan
  const { logins } = tools
  const image = requestedImage === '' ? (services[0]?.image ?? '') : requestedImage
  const [first, ...others] = listCurrentNodes(plan)
  return {
    title: `Test ${request.name}`,
    async *run(_: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      if (first === undefined || image === '')
        return { state: 'skipped', detail: 'No node or image is available to test the share' }
      const target = { options: request.options, image, logins, createFolder }
      const test = async ({ id }: NodeRef) =>
        checkShareMount(await tools.nodeHost(id, signal), target, signal)
      let created = false
      try {
        // Test one node before the others, because the first test may have to create the folder on the share.
        created = (await test(first)).created
        await forEachLimited(others, MAX_PARALLEL_TESTS, async (node) => void (await test(node)))
        const host = await tools.nodeHost(first.id, signal)
        if (
          isNfs(request) &&
          (host.simulated !== undefined ||
            (await checkShareAccess(containerRunner(host, target, signal), request.options)) === 'root')
        )
          onRootAccess()
        for (const { node, driver, options } of copies) {
          const from = { name: volume, driver, options }
          const check = { from, to: request, mode: 'check', image, logins, rootDatabase } as const
          yield* copyVolumeData(await tools.nodeHost(node.id, signal), check, signal)
        }
        if (getVolumeLocation(request) === null) return { state: 'done', detail: `${volume} can be copied` }
        return { state: 'done', detail: created ? 'Created the folder' : 'The share can be mounted' }
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        if (created)
          await tools
            .nodeHost(first.id, signal)
            .then((host) => removeEmptyFolder(containerRunner(host, target, signal), request.options))
            .catch(() => {})
        // Report the test as skipped if the failure is unrelated to the share. For example, the service's
        // image may have no shell.
        const isInconclusive =
          error instanceof AppError && !['volume.mountFailed', 'timeout'].includes(error.code)
        if (requestedImage !== '' || createFolder || !isInconclusive) throw error
        return { state: 'skipped', detail: `Not tested: ${error.message}` }
      }
    },
  }
}

const POLL_INTERVAL_MS = 500

/**
 * Waits for the containers of the stopped services to exit. After a service is scaled to 0, its containers
 * can still write to the volume during their stop grace period.
 */
async function waitForExit(
  { usage: context, stops }: MigrationPlan,
  volume: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  steps: StepTools,
  signal: AbortSignal,
): Promise<void> {
  const isWriting = ({ name, running, task }: VolumeContainer): boolean =>
    running && task && stops.some((service) => name.startsWith(`${service.name}.`))
  for (const { node } of context.instances) {
    const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
    await waitUntil({
      read: () => listVolumeContainers(engine, volume, signal, (each) => steps.engine(each)),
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

/** Verifies that a service that was stopped for the migration starts again with the new volume. */
const checkMigratedServiceStep = ({ id, name }: StoppedService): Step => ({
  title: `Check ${name}`,
  async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
    const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
    if (result === null) return { state: 'stopped' }
    if (result.state === 'converged') return { state: 'done', detail: result.detail }
    if (result.state === 'superseded') return { state: 'superseded', detail: result.detail }
    throw new AppError('engine.failed', `${name} is not running with the new volume. ${result.detail}.`, {
      hint: `Open ${name} to see the state of its tasks.`,
    })
  },
})

const CLEANUP_TIMEOUT_MS = 10_000

/**
 * Returns one copy step per node. The target volume must not exist yet, because mixing old and new files
 * would corrupt a database. If a step fails or is stopped, the new volumes are removed so that the name is
 * free for another attempt.
 */
function copySteps(
  plan: MigrationPlan,
  { volume: from, image = '' }: MigrateAction,
  tools: Pick<ActionTools, 'nodeHost' | 'logins'>,
  warn: (warning: string) => void,
): Step[] {
  const { copies, newVolume: to, keepRunning, stops, rootDatabase } = plan
  const createdOn: NodeRef[] = []
  const mode = keepRunning.length === 0 ? 'verify' : 'copy'
  async function* copyOn(
    { node, driver, options }: MigrationPlan['copies'][number],
    steps: StepTools,
    signal: AbortSignal,
  ): AsyncGenerator<StepProgress, void> {
    if (createdOn.length === 0 && stops.length > 0) {
      yield { detail: 'Waiting for the containers to exit' }
      await waitForExit(plan, from, tools, steps, signal)
    }
    yield { detail: `Creating ${to.name}` }
    const host = await tools.nodeHost(node.id, signal)
    const isNew = await createVolume(await host.engine(signal), to, signal)
    if (!isNew) throw volumeExistsError(to.name, [node.hostname])
    createdOn.push(node)
    yield { detail: `Copying ${from} to ${to.name}` }
    const source = { name: from, driver, options }
    yield* copyVolumeData(host, { from: source, to, mode, image, logins: tools.logins, rootDatabase }, signal)
  }
  return copies.map((copy) => ({
    title: `Copy on ${copy.node.hostname}`,
    async *run(steps: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      try {
        yield* whileNodesRespond(stops.length > 0 ? [copy.node] : [], tools, steps, signal, (each) =>
          copyOn(copy, steps, each),
        )
      } catch (error) {
        await removeCreated()
        if (signal.aborted) return { state: 'stopped' }
        throw error
      }
      return {
        state: 'done',
        detail:
          mode === 'verify'
            ? 'Copied and verified'
            : `Copied, but not verified because ${formatList(keepRunning)} kept running during the copy`,
      }
    },
  }))

  async function removeCreated(): Promise<void> {
    const timeout = abortAfter(CLEANUP_TIMEOUT_MS)
    const results = await Promise.allSettled(
      createdOn.map(async ({ id }) =>
        removeVolume(await (await tools.nodeHost(id, timeout)).engine(timeout), to.name, true, timeout),
      ),
    )
    const hostnames = createdOn
      .filter((_, index) => results[index]?.status === 'rejected')
      .map(({ hostname }) => hostname)
    if (hostnames.length > 0) warn(describeLeftoverVolume(to.name, hostnames))
  }
}
