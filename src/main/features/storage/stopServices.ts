// Steps that temporarily stop a service and restart it on the nodes that have its data.
import { AppError } from '#shared/errors.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import type { ReplicaJournal, Pin, PinJournal } from '#core/actions/actionTools.ts'
import {
  updateServiceSpec,
  dataLeftBehindError,
  locateData,
  nodeNames,
  readMountedTasks,
  summarizeSpec,
} from '../services/index.ts'
import { addPin, checkPin, pinService, removePin, removePinCommand } from './temporaryConstraints.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { localData } from '#shared/model/swarm/service.ts'

const POLL_INTERVAL_MS = 500
const START_TIMEOUT_MS = 180_000
/**
 * A task stays in the `starting` state until its first health check passes, which can take minutes. To avoid
 * that wait, a task counts as started once it has been `starting` for this long.
 */
const STARTING_GRACE_MS = 10_000

export interface StoppedService {
  readonly id: string
  readonly name: string
  /** The replica count before the stop. */
  readonly replicas: number
  /**
   * If true, the service is constrained to its current nodes even if it has no local data yet. Set this if
   * data is about to be copied to those nodes.
   */
  readonly gainsLocalData?: boolean
  /** The IDs of the nodes with an existing local volume that the service is about to mount. */
  readonly returnsTo?: readonly string[]
}

/**
 * Scales the service to 0. The same update adds temporary placement constraints for the nodes that have its
 * data, so the service returns to those nodes even if it is started outside Swarmdeck.
 * @param journal records the replica count, so that Swarmdeck can restart the service after a crash
 */
export function stopServiceStep(service: StoppedService, journal: ReplicaJournal): Step {
  const { id, name } = service
  return {
    title: `Stop ${name}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      if (!(yield* requestStop(service, journal, tools, signal))) return { state: 'stopped' }
      const result = yield* watch(tools, signal, watchServiceUpdate(id, false))
      if (result === null) return { state: 'stopped' }
      if (result.state === 'converged') return { state: 'done', detail: result.detail }
      throw new AppError('engine.failed', `${name} could not be scaled to 0. ${result.detail}.`)
    },
  }
}

/** Like `stopServiceStep`, but does not wait for the tasks. Returns false if the operation was stopped first. */
export async function* requestStop(
  { id, name, replicas, gainsLocalData }: StoppedService,
  journal: ReplicaJournal,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, boolean> {
  const stop = async (engine: Engine, requestSignal: AbortSignal): Promise<void> => {
    const apply = async (service: RawService): Promise<RawSpec> => {
      const { pins } = journal
      const dataNodes = pins && (await findDataNodes(engine, service, requestSignal, gainsLocalData))
      const spec = dataNodes ? addPin(service, dataNodes, tools.state().nodes, pins) : service.Spec
      return scaledTo(spec, 0)
    }
    await updateServiceSpec(engine, id, { apply }, requestSignal)
  }
  // Write the journal entry first, because the request may take effect even if its response is lost.
  journal.note({ id, name, from: replicas, to: 0 })
  return (yield* retryRequest(tools, signal, stop)) !== null
}

/** Prevents crash recovery from restarting these services. Call the returned function to reenable recovery. */
export function suspendRecovery(
  stoppedServices: readonly StoppedService[],
  journal: ReplicaJournal,
): () => void {
  for (const { id, name } of stoppedServices) {
    // Set `from` to 0 before deleting the journal entry. With a higher count, the deletion would mark this
    // stopped service as restarted.
    journal.note({ id, name, from: 0, to: 0 })
    journal.forget(id)
  }
  return () => {
    for (const { id, name, replicas } of stoppedServices) journal.note({ id, name, from: replicas, to: 0 })
  }
}

/**
 * Adds temporary placement constraints that keep a running service on its nodes during an update.
 * `restartServicesStep` removes the constraints.
 */
export function pinServiceStep(
  { id, name, gainsLocalData, returnsTo = [] }: Omit<StoppedService, 'replicas'>,
  { pins }: ReplicaJournal,
): Step {
  return {
    title: `Keep ${name} on its node`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const pinned = yield* retryRequest(tools, signal, async (engine, requestSignal) => {
        if (!pins) return null
        const service = await readService(engine, id, requestSignal)
        const isReturning = returnsTo.length > 0 && localData(summarizeSpec(service.Spec)).length === 0
        const current =
          (await findDataNodes(engine, service, requestSignal, isReturning || gainsLocalData)) ?? []
        const isThere = current.length > 0 && current.every((node) => returnsTo.includes(node))
        const dataNodes = isReturning && !isThere ? returnsTo : current
        if (dataNodes.length === 0) return null
        const { nodes } = tools.state()
        await pinService(engine, id, dataNodes, { nodes, journal: pins }, requestSignal)
        return nodeNames(dataNodes, nodes)
      })
      if (pinned === null) return { state: 'stopped' }
      return pinned.value === null
        ? { state: 'skipped', detail: 'Not needed' }
        : { state: 'done', detail: `The service stays on ${pinned.value}` }
    },
  }
}

/**
 * Returns the IDs of the nodes that hold the service's local data. Returns an empty list if the service has
 * no local data, and null if it is not running.
 */
async function findDataNodes(
  engine: Engine,
  { ID: id, Spec: spec }: RawService,
  signal: AbortSignal,
  gainsLocalData = false,
): Promise<readonly string[] | null> {
  if ((replicasOf(spec) ?? 0) === 0) return null
  const tasks = await readMountedTasks(engine, { service: [id] }, signal)
  const { localVolumes, hostPaths } = summarizeSpec(spec)
  if (gainsLocalData || localVolumes.length + hostPaths.length > 0) return locateData(tasks)?.nodes ?? null
  return tasks.some(({ shouldRun, state }) => shouldRun && state === 'running') ? [] : null
}

/**
 * This step runs even if earlier steps failed. It tries to restart every service, then throws the first
 * error, if any.
 */
export function restartServicesStep(
  stoppedServices: readonly StoppedService[],
  journal: ReplicaJournal,
): Step {
  return {
    title: 'Restart stopped services',
    always: true,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const restarted: string[] = []
      const errors: unknown[] = []
      try {
        for (const { id, name, replicas } of stoppedServices) {
          const start = async (engine: Engine, requestSignal: AbortSignal): Promise<void> => {
            const { Spec } = await readService(engine, id, requestSignal)
            if (replicasOf(Spec) !== 0 || isStoppedSpec(Spec)) return
            await updateServiceSpec(
              engine,
              id,
              { apply: (service) => scaledTo(service.Spec, replicas) },
              requestSignal,
            )
            restarted.push(name)
          }
          try {
            if ((yield* retryRequest(tools, signal, start)) === null) return { state: 'stopped' }
          } catch (error) {
            // A service that was removed in the meantime is not an error.
            if (!isNotFound(error)) {
              errors.push(error)
              continue
            }
          }
          journal.forget(id)
        }
        for (const { id } of stoppedServices) {
          try {
            if (journal.pins) yield* returnToNode(id, journal.pins, tools, signal)
            yield* retryRequest(tools, signal, (engine, each) => replacePreviousSpec(engine, id, each))
          } catch (error) {
            errors.push(error)
          }
        }
      } finally {
        for (const { id } of stoppedServices) journal.pins?.releaseLater(id)
      }
      if (errors.length > 0) throw errors[0]
      return restarted.length === 0
        ? { state: 'skipped', detail: 'All services are running' }
        : {
            state: 'done',
            detail: `${formatList(restarted)} ${restarted.length === 1 ? 'is' : 'are'} running again`,
          }
    },
  }
}

/**
 * Repeats the current spec if a rollback would otherwise return to a temporary one. This restarts no tasks.
 * @param isTemporary by default, a spec with 0 replicas is temporary
 */
export async function replacePreviousSpec(
  engine: Engine,
  id: string,
  signal: AbortSignal,
  isTemporary = (previous: RawSpec, current: RawSpec): boolean =>
    replicasOf(previous) === 0 && replicasOf(current) !== 0,
): Promise<void> {
  try {
    const { Spec, PreviousSpec } = await readService(engine, id, signal)
    if (PreviousSpec && isTemporary(PreviousSpec, Spec))
      await updateServiceSpec(engine, id, { apply: (service) => service.Spec }, signal)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}

/**
 * Waits until the service runs on the nodes with its data, then removes its temporary placement constraints.
 * Throws if the service runs elsewhere or does not start. A service that does not start keeps the
 * constraints, so that it cannot start on another node with an empty volume.
 */
export async function* returnToNode(
  serviceId: string,
  pins: PinJournal,
  tools: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, void> {
  const pin = pins.get(serviceId)
  if (pin === null) return
  const startedAt = Date.now()
  let startingSince: number | null = null
  let reason = 'the cluster did not respond'
  yield { detail: `Waiting for ${pin.name} to start` }
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal, startedAt })) {
    if (attempt.elapsedMs() >= START_TIMEOUT_MS) break
    const { nodes } = tools.state()
    const checked = yield* retryRequest(tools, signal, (engine, requestSignal) =>
      checkPin(engine, pin, nodes, requestSignal),
    )
    if (checked === null) break
    const status = checked.value
    if (status.state === 'stopped') return
    if (status.state === 'blocked') throw notStartedError(pin, status.reason, tools)
    if (status.state === 'waiting') {
      reason = status.reason
      startingSince = null
    } else if (
      status.state === 'starting' &&
      Date.now() - (startingSince ??= Date.now()) < STARTING_GRACE_MS
    ) {
      reason = 'its tasks are still starting'
    } else {
      const removed = yield* retryRequest(tools, signal, (engine, requestSignal) =>
        removePin(engine, pin, pins, requestSignal),
      )
      if (status.state === 'elsewhere') throw dataLeftBehindError(pin.name, pin.nodes, status.nodes, nodes)
      if (removed === null) break
      return
    }
  }
  if (signal.aborted) throw new AppError('cancelled', `Stopped waiting for ${pin.name} to restart.`)
  throw notStartedError(pin, reason, tools)
}

function notStartedError(pin: Pin, reason: string, tools: StepTools): AppError {
  const message = `${pin.name} failed to restart: ${reason}.`
  if (pin.constraints.length === 0)
    return new AppError('operation.failed', message, {
      hint: `Open ${pin.name} to see the state of its tasks.`,
    })
  return new AppError('operation.failed', message, {
    hint: `A temporary constraint keeps the service with its data on ${nodeNames(pin.nodes, tools.state().nodes)} until it is running again. To let it start on another node without that data, run: ${removePinCommand(pin)}`,
  })
}

export const scaledTo = (spec: RawSpec, replicas: number | null): RawSpec =>
  replicas === null || !spec.Mode.Replicated
    ? spec
    : { ...spec, Mode: { ...spec.Mode, Replicated: { ...spec.Mode.Replicated, Replicas: replicas } } }
