// Deploys a stack in phases: host folders, networks, secrets and configs, services. Services that are no longer
// in the Compose file are normally removed last. The steps within a phase run in parallel, as far as the
// services' start order and ports allow.
import { AppError } from '../../../../shared/errors.ts'
import type { StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import { formatList, pluralize } from '../../../core/actions/previewText.ts'
import { CONNECTION_TIMEOUT_MS } from '../../../core/jobs/timeouts.ts'
import { watchRemoval } from '../../../core/actions/watchRemoval.ts'
import {
  watchServiceUpdate,
  createBatchReader,
  type WatchOptions,
} from '../../../core/actions/watchServiceUpdate.ts'
import { watchUnlessUnschedulable } from '../../../core/actions/watchUnlessUnschedulable.ts'
import type { ProgressPoller, PollStatus } from '../../../core/actions/progressPoller.ts'
import { retryRequest } from '../../../core/actions/retryRequest.ts'
import {
  runSteps,
  watch,
  type StepsSummary,
  type StepProgress,
  type Outcome,
  type Step,
} from '../../../core/actions/steps.ts'
import type { ObjectIds } from '../../../core/compose/convert/secretsAndConfigs.ts'
import { imageOf } from '../../../core/compose/convert/updateSpec.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { findReplacedServers } from '../../preflight/index.ts'
import { createVolumeWithFiles } from '../../storage/index.ts'
import { applyObject, createNetwork, removeObject } from './applyObjects.ts'
import { applyService } from './applyService.ts'
import { confirmSpecs } from './confirmSpecs.ts'
import { withConversionCheck } from './withConversionCheck.ts'
import type { NetworkNames } from '../../services/index.ts'
import type { PendingPlan, DesiredObject, DesiredService } from '../plan/pendingPlans.ts'
import { getCredentialSource } from './serviceRegistryCredentials.ts'
import { type LiveService, networkNames, readLiveSwarm } from '../plan/readLiveSwarm.ts'
import { retryUntilPortFree } from './movePublishedPort.ts'
import type { DeployRecorder } from './recordDeploy.ts'
import { recreateNetworks } from './recreateNetworks.ts'
import { watchUnchangedServices } from './watchUnchangedServices.ts'
import { orderSteps } from '../startOrder/orderSteps.ts'
import { runsOnce } from '../startOrder/readStartOrder.ts'
import { createMigrationWait } from '../startOrder/waitForMigrations.ts'
import { pause } from '../../../../shared/util/pause.ts'

const RESULT_POLL_MS = 100
/** Another service of the deploy may still free a port or resources within this time. */
const UNSCHEDULABLE_AFTER_MS = 30_000

/**
 * Runs the deploy. After the first error, it sends no more requests and reports which changes were applied.
 * @param existingIds IDs of the swarm's secrets and configs, by name
 * @param callbacks `onObject` is called for each secret or config that Docker accepts. `onCredentialsChange`
 * is called when a service's registry credentials change.
 */
export function runDeploySteps(
  pendingPlan: PendingPlan,
  existingIds: ObjectIds,
  {
    logins,
    nodeHost,
    createMountFolder,
    caller,
  }: Pick<ActionTools, 'logins' | 'nodeHost' | 'createMountFolder'> & Partial<Pick<ActionTools, 'caller'>>,
  tools: StepTools,
  signal: AbortSignal,
  callbacks: Partial<Pick<DeployRecorder, 'onObject' | 'onCredentialsChange'>> = {},
): AsyncGenerator<StepStatus> {
  const { plan, networks, removed, folders = [], fills = [] } = pendingPlan
  const services = pendingPlan.services.filter(({ changes }) => changes)
  const replacedServers = findReplacedServers(removed, services)
  const { portOwners = [], pruned = [] } = Object.groupBy(
    removed.filter((each) => !replacedServers.includes(each)),
    ({ name }) => (pendingPlan.removedFirst.has(name) ? 'portOwners' : 'pruned'),
  )
  const order = orderSteps(pendingPlan.services, portOwners)
  const ids = { secrets: { ...existingIds.secrets }, configs: { ...existingIds.configs } }
  const requests = new RequestLog()
  const results: ServiceResults = new Map()
  const waitReasons = new Map<string, string>()
  const waitForMigrations = createMigrationWait(pendingPlan, waitReasons)
  const sharedRead = createBatchReader()
  // These services are sent to Docker only to renew their credentials or to restart their tasks.
  const sameSpecNames = new Set(
    plan.items.flatMap(({ kind, verb, name, fields }) =>
      kind === 'service' && verb === 'update' && fields.length === 0 ? name : [],
    ),
  )
  const unchangedPoller = watchUnchangedServices(pendingPlan.services, caller?.ruleId !== undefined)
  let isCheckingUnchanged = false
  let unchangedResult: PollStatus | null = null

  const removeServiceStep = ({ id, name }: LiveService): Step => {
    const step = requests.step(`Remove ${name}`, async (engine, requestSignal) => {
      await removeObject(engine, 'service', id, name, requestSignal)
      return 'Removed; its tasks are stopping'
    })
    return {
      ...step,
      async *run(context, stop) {
        return (yield* waitForMigrations(name, context, stop))
          ? yield* step.run(context, stop)
          : { state: 'stopped' }
      },
    }
  }
  const createNetworkStep = (network: PendingPlan['networks'][number]): Step =>
    requests.step(`Create network ${network.name}`, async (engine, requestSignal) => {
      await createNetwork(engine, network, plan.stack, requestSignal)
      return ''
    })
  const applyObjectStep = (object: DesiredObject): Step => {
    const { kind, name, verb } = object
    const verbLabel = verb === 'create' ? 'Create' : verb === 'update' ? 'Relabel' : 'Check'
    return requests.step(`${verbLabel} ${kind} ${name}`, async (engine, requestSignal) => {
      const id = await applyObject(engine, object, plan.stack, requestSignal)
      ids[kind === 'secret' ? 'secrets' : 'configs'][name] = id
      callbacks.onObject?.(object, id)
      return verb === 'check' ? 'Value unchanged' : ''
    })
  }
  const createFolderStep = (folder: (typeof folders)[number]): Step =>
    requests.step(`Create folder ${folder.path} on ${folder.node.hostname}`, async (_, requestSignal) => {
      await createMountFolder(folder, requestSignal)
      return ''
    })
  const fillVolumeStep = ({ node, ...fill }: NonNullable<PendingPlan['fills']>[number]): Step =>
    requests.step(`Copy files into ${fill.volume.name} on ${node.hostname}`, async (_, requestSignal) => {
      await createVolumeWithFiles(
        await (await nodeHost(node.id, requestSignal)).engine(requestSignal),
        fill,
        logins,
        requestSignal,
      )
      return ''
    })
  const watchService = (name: string, id: string, rollback: boolean, own: WatchOptions): ProgressPoller => {
    const options = { ...own, read: sharedRead, withEvidence: true }
    const poller = order.awaited.has(name)
      ? watchUnlessUnschedulable(id, rollback, options, UNSCHEDULABLE_AFTER_MS)
      : watchServiceUpdate(id, rollback, options)
    return withServiceName(name, poller, waitReasons)
  }
  const checkDependencyStep = ({ id, name, spec, status }: LiveService): Step => ({
    title: `Check ${name}`,
    facts: { services: [name] },
    abortsAllOnError: true,
    async *run(context, stop) {
      yield { detail: '', isAccepted: true }
      if (runsOnce(spec) && !(yield* waitForMigrations(name, context, stop))) return stoppedBeforeCheck
      const isRolledBack = status.update?.startsWith('rollback') === true
      const result = yield* watch(
        context,
        stop,
        watchService(name, id, isRolledBack, { unchanged: 'Running' }),
      )
      if (result === null) return stoppedBeforeCheck
      if (result.state !== 'converged') results.set(name, result)
      return { state: result.state === 'converged' ? 'done' : 'failed', detail: result.detail }
    },
  })
  const applyServiceStep = (desired: DesiredService): Step => {
    const { name, live, spec } = desired
    const request = requests.add(`${live === null ? 'Create' : 'Update'} ${name}`)
    return {
      title: request.title,
      facts: { services: [name] },
      abortsAllOnError: true,
      async *run(context, stop) {
        if (!(yield* waitForMigrations(name, context, stop))) return { state: 'stopped' }
        const credentials = desired.keepsLogin === true ? null : await logins(desired.image)
        const send = () =>
          request.send(context, stop, (engine, requestSignal) => {
            const readNetworks = (): Promise<NetworkNames> =>
              readNetworkNames(engine, plan.stack, requestSignal)
            const registryAuth = credentials ?? undefined
            const apply = () =>
              applyService(engine, { desired, ids, registryAuth, networks: readNetworks }, requestSignal)
            return retryUntilPortFree(order.portOwners.get(name), apply, requestSignal)
          })
        const recreate = (network: PendingPlan['networks'][number]) => {
          waitReasons.set(name, `Waiting for the network ${network.name}`)
          return retryRequest(
            context,
            stop,
            (engine, each) => createNetwork(engine, network, plan.stack, each),
            CONNECTION_TIMEOUT_MS,
          )
        }
        const sent = yield* recreateNetworks(
          [...networks, ...pendingPlan.listedNetworks],
          send,
          recreate,
          stop,
        )
        if (sent === null) return stoppedBeforeResponse
        const { id, warnings } = sent.value
        // The service can reuse its stored credentials if the image's registry has not changed.
        const keepsCurrentCredentials = live !== null && getCredentialSource(live, imageOf(spec)) === 'spec'
        if (credentials !== null || !keepsCurrentCredentials)
          callbacks.onCredentialsChange?.(id, credentials ?? '')
        const log = warnings.map((warning) => `${name}: ${warning}`)
        yield { detail: 'Accepted by Docker', isAccepted: true, log }
        const poller = watchService(name, id, false, {
          ...(live !== null && { replacedVersion: live.version }),
          ...(sameSpecNames.has(name) && { unchanged: 'Its tasks are in the requested state' }),
        })
        const result = yield* watch(context, stop, poller)
        if (result === null) return stoppedAfterAccept
        const { state, detail } = result
        results.set(name, result)
        // Docker's rollback restored the previous registry credentials, so clear the record of the new ones.
        if (state === 'rolledBack') callbacks.onCredentialsChange?.(id, '')
        return { state: state === 'converged' ? 'done' : 'failed', detail }
      },
    }
  }

  /** Marks itself as accepted whenever it has to wait, so that `deploy --detach` can return. */
  const checkUnchangedStep = (poller: ProgressPoller): Step => ({
    title: 'Check unchanged services',
    async *run(context, stop) {
      // Wait for the changed services first, because an unchanged service may need them to recover.
      if (results.size < services.length) yield { detail: '', isAccepted: true }
      while (results.size < services.length && !stop.aborted) await pause(RESULT_POLL_MS, stop)
      if (stop.aborted) return stoppedBeforeCheck
      if ([...results.values()].some(({ state }) => state !== 'converged'))
        return { state: 'skipped', detail: 'Not checked' }
      isCheckingUnchanged = true
      const updates = watch(context, stop, poller)
      for (;;) {
        const next = await updates.next()
        if (next.done !== true) {
          yield { ...next.value, isAccepted: next.value.detail !== '' }
          continue
        }
        unchangedResult = next.value
        if (unchangedResult === null) return stoppedBeforeCheck
        const { state, detail, failedServices: broken } = unchangedResult
        return { state: state === 'converged' ? 'done' : 'failed', detail, facts: { services: broken } }
      }
    },
  })

  const replacement = pendingPlan.replacement?.start(pendingPlan, logins)
  const steps = inPhases([
    ...folders.map((folder) => [createFolderStep(folder)]),
    ...(replacement?.steps ?? []).map((step) => [step]),
    replacedServers.map(removeServiceStep),
    replacedServers.map(waitForExitStep),
    networks.map(createNetworkStep),
    pendingPlan.objects.filter(({ verb }) => verb !== 'leave').map(applyObjectStep),
    fills.map(fillVolumeStep),
    [
      ...order.unchanged.map((each) => order.inOrder(each.name, checkDependencyStep(each))),
      ...portOwners.map((each) => order.inOrder(each.name, removeServiceStep(each))),
      ...order.changed.map((each) => order.inOrder(each.name, applyServiceStep(each))),
    ],
    pruned.map(removeServiceStep).map(order.afterDependencies),
    unchangedPoller === null ? [] : [checkUnchangedStep(unchangedPoller)],
  ])
  const summary: StepsSummary = {
    now: () =>
      services.length === 0 || isCheckingUnchanged ? null : describeProgress(services, results, waitReasons),
    done: () => {
      if (unchangedResult !== null && unchangedResult.state !== 'converged')
        return {
          state: unchangedResult.state,
          detail: `A service that this deploy did not change is not running as requested. ${unchangedResult.detail}`,
        }
      const state = worstState([...results.values()].map((result) => result.state))
      const exitCode = [...results.values()].find(
        (result) => result.state === 'failed' && result.exitCode,
      )?.exitCode
      const unapplied = order.changed.flatMap(({ name }) => (results.has(name) ? [] : name))
      const failures = [...results.values()].filter((result) => result.state !== 'converged')
      return {
        state,
        hasNodeFault: failures.length > 0 && failures.every((result) => result.hasNodeFault),
        ...(exitCode !== undefined && { exitCode }),
        detail:
          state === 'converged'
            ? describeSuccess(pendingPlan, services.length)
            : `${describeProgress(services, results, waitReasons)}${unapplied.length === 0 ? '' : `. Not applied: ${formatList(unapplied, 12)}`}`,
      }
    },
    describeState: () =>
      `${replacement?.mayBeDown() ? 'The Compose project may be down; undo this deploy to start it again. ' : ''}${requests.summarize()}`,
  }
  const updates = withConversionCheck(runSteps(steps, summary, tools, signal), replacement, signal)
  return confirmSpecs(updates, pendingPlan, tools, signal)
}

const waitForExitStep = ({ id, name }: LiveService): Step => ({
  title: `Wait for ${name} to stop`,
  abortsAllOnError: true,
  async *run(tools, stop) {
    const result = yield* watch(tools, stop, watchRemoval(id, name))
    if (result === null) return { state: 'stopped' }
    if (result.state === 'converged') return { state: 'done', detail: result.detail }
    throw new AppError('operation.failed', `${name} did not stop. ${result.detail}.`)
  },
})

type ServiceResults = Map<string, Pick<PollStatus, 'state' | 'detail' | 'exitCode' | 'hasNodeFault'>>

/** Each phase starts after every step of the previous phase has finished. */
function inPhases(phases: ReadonlyArray<readonly Step[]>): Step[] {
  let previousPhaseIds: readonly string[] = []
  return phases.flatMap((phase, phaseIndex) => {
    const steps = phase.map((step, index) => ({
      ...step,
      id: step.id ?? `${phaseIndex}.${index}`,
      needs: [...previousPhaseIds, ...(step.needs ?? [])],
    }))
    if (steps.length > 0) previousPhaseIds = steps.map(({ id }) => id)
    return steps
  })
}

const stoppedBeforeResponse: Outcome = {
  state: 'stopped',
  step: { state: 'failed', detail: 'Stopped before Docker responded; the change may have been applied' },
}
const stoppedAfterAccept: Outcome = {
  state: 'stopped',
  step: { state: 'done', detail: 'Accepted by Docker; Swarmdeck did not wait for the tasks to start' },
}
const stoppedBeforeCheck: Outcome = { state: 'stopped', step: { state: 'done', detail: 'Not checked' } }

/** `unknown` means that the response was lost and the request was not retried. */
type RequestStatus = 'notStarted' | 'refused' | 'accepted' | 'unknown'

class TrackedRequest {
  readonly title: string
  status: RequestStatus = 'notStarted'

  constructor(title: string) {
    this.title = title
  }

  /**
   * Sends the request, and resends it if the connection drops and recovers. Returns null if the deploy is
   * stopped before a response arrives.
   */
  async *send<T>(
    tools: StepTools,
    stop: AbortSignal,
    sendRequest: (engine: Engine, requestSignal: AbortSignal) => Promise<T>,
  ): AsyncGenerator<StepProgress, { readonly value: T } | null> {
    try {
      this.status = 'refused'
      const sent = yield* retryRequest(tools, stop, sendRequest, CONNECTION_TIMEOUT_MS)
      this.status = sent === null ? 'unknown' : 'accepted'
      return sent
    } catch (error) {
      if (error instanceof AppError && error.code === 'timeout') this.status = 'unknown'
      throw error
    }
  }
}

/** Tracks a deploy's requests, so that a failure can report which of them were applied. */
class RequestLog {
  readonly #requests: TrackedRequest[] = []

  add(title: string): TrackedRequest {
    const request = new TrackedRequest(title)
    this.#requests.push(request)
    return request
  }

  /**
   * Creates a step with a single request.
   * @param sendRequest sends the request and returns the step's result message, which may be empty
   */
  step(title: string, sendRequest: (engine: Engine, requestSignal: AbortSignal) => Promise<string>): Step {
    const request = this.add(title)
    return {
      title,
      abortsAllOnError: true,
      async *run(tools, stop) {
        const sent = yield* request.send(tools, stop, sendRequest)
        return sent === null ? stoppedBeforeResponse : { state: 'done', detail: sent.value }
      },
    }
  }

  summarize(): string {
    const titles = (expectedStatus: RequestStatus): string[] =>
      this.#requests
        .filter(({ status }) => status === expectedStatus)
        .map(({ title }) => title.charAt(0).toLowerCase() + title.slice(1))
    const [applied, unknown, notStarted] = [titles('accepted'), titles('unknown'), titles('notStarted')]
    return [
      applied.length === 0 ? 'Nothing was applied' : `Applied: ${formatList(applied, 12)}`,
      ...(unknown.length === 0 ? [] : [`Possibly applied: ${formatList(unknown, 12)}`]),
      ...(notStarted.length === 0 ? [] : [`Not started: ${formatList(notStarted, 12)}`]),
    ].join('. ')
  }
}

/** Adds the service's name to each log line, and records in `waitReasons` what the service is waiting for. */
const withServiceName = (
  name: string,
  follower: ProgressPoller,
  waitReasons: Map<string, string>,
): ProgressPoller => ({
  ...follower,
  poll: async (...context) => {
    const progress = await follower.poll(...context)
    if (progress.state === 'running') waitReasons.set(name, progress.detail)
    else waitReasons.delete(name)
    return { ...progress, log: progress.log.map((line) => `${name}: ${line}`) }
  },
})

const readNetworkNames = async (engine: Engine, stack: string, signal: AbortSignal): Promise<NetworkNames> =>
  networkNames((await readLiveSwarm(engine, signal, { stack, configs: [] })).networks)

function describeSuccess({ plan }: PendingPlan, services: number): string {
  const changed = plan.items.filter(({ verb }) => verb !== 'leave').length
  if (changed === 0 && plan.folders === undefined) return 'No changes'
  if (services === 0) return 'The stack is up to date'
  const serviceCount = plan.items.filter(({ kind, verb }) => kind === 'service' && verb !== 'remove').length
  return serviceCount === 1
    ? 'The service is up to date'
    : serviceCount === 2
      ? 'Both services are up to date'
      : `All ${serviceCount} services are up to date`
}

/** Describes the failures, the number of converged services, and what the other services are waiting for. */
function describeProgress(
  services: readonly DesiredService[],
  results: ServiceResults,
  waitReasons: ReadonlyMap<string, string>,
): string {
  const failures = [...results].flatMap(([name, { state, detail }]) =>
    state === 'converged' ? [] : `${name}: ${detail}`,
  )
  const count = `${results.size - failures.length} of ${pluralize(services.length, 'service')} up to date`
  const [first, ...others] = waitReasons
  const pending =
    first === undefined
      ? []
      : [others.length === 0 ? first.join(': ') : `Waiting for ${formatList([...waitReasons.keys()])}`]
  if (failures.length === 0) return [count, ...pending].join('. ')
  return [formatList(failures, 3), ...(failures.length < services.length ? [count] : []), ...pending].join(
    '. ',
  )
}

function worstState(states: ReadonlyArray<StepStatus['state']>): StepStatus['state'] {
  for (const failureState of ['failed', 'paused', 'superseded', 'rolledBack'] as const) {
    if (states.includes(failureState)) return failureState
  }
  return 'converged'
}
