// Stops the services that are being moved, and assigns them to the source node or the target node.
import { AppError } from '#shared/errors.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runToEnd, type StepProgress } from '#core/actions/steps.ts'
import { stallError, TASK_STOP_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec, readMountedTasks, summarizeSpec } from '../../services/index.ts'
import { addPin } from '../temporaryConstraints.ts'
import { scaledTo, requestStop } from '../stopServices.ts'
import { listVolumeContainers } from '../volumes/volumeApi.ts'
import { specForSide, type Move, type MovedService, type Side } from './moveJournalEntry.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { isRunOnce } from '#shared/model/swarm/service.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'

/** The services are down while Swarmdeck polls, so a short interval keeps the downtime low. */
const POLL_INTERVAL_MS = 20
const STARTING_STATES = new Set(['new', 'pending', 'assigned', 'accepted', 'preparing', 'ready', 'starting'])

export type Progress<Result = void> = AsyncGenerator<StepProgress, Result>

/** Like `retryRequest`, but throws if the operation is stopped. */
export async function* requestOrThrow<T>(
  tools: StepTools,
  signal: AbortSignal,
  send: (engine: Engine, signal: AbortSignal) => Promise<T>,
): Progress<T> {
  const result = yield* retryRequest(tools, signal, send)
  if (result === null) throw new AppError('cancelled', 'The move was canceled before the cluster responded.')
  return result.value
}

/**
 * Stops the services and waits until their containers have exited. A container can still write data during
 * its stop grace period.
 */
export async function* stopServices(move: Move, side: Side, tools: StepTools, signal: AbortSignal): Progress {
  for (const service of move.record.services.filter(({ replicas }) => replicas > 0)) {
    move.stopped.add(service)
    yield* requestStop(service, move.tools.replicaJournal, tools, signal)
    signal.throwIfAborted()
  }
  yield { detail: 'Waiting for the containers to exit' }
  let mayStart = true
  await waitUntil({
    read: async () => {
      mayStart &&= await runToEnd(hasStartingTask(move, side, tools, signal))
      return (await isInUse(move, side, tools, signal)) || mayStart
    },
    isDone: (inUse) => !inUse,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: TASK_STOP_TIMEOUT_MS,
    timeoutError: () =>
      stallError(
        TASK_STOP_TIMEOUT_MS,
        `a container on ${move.record.nodes[side].hostname} still uses the data`,
      ),
    signal,
  })
}

/**
 * Whether a task may still start a container. Checking for existing containers is not enough: a service in a
 * crash loop may briefly have no container, and its next task can start even after the stop request.
 */
async function* hasStartingTask(
  { record }: Move,
  side: Side,
  tools: StepTools,
  signal: AbortSignal,
): Progress<boolean> {
  const service = record.services.map(({ id }) => id)
  const tasks = yield* requestOrThrow(tools, signal, (engine, each) =>
    readMountedTasks(engine, { service }, each),
  )
  return tasks.some(({ nodeId, state, shouldRun }) =>
    STARTING_STATES.has(state)
      ? shouldRun || nodeId === record.nodes[side].id
      : shouldRun && state === 'running',
  )
}

/** Whether a running task on the given node uses the data that is being moved. */
export async function isInUse(
  move: Move,
  side: Side,
  tools: StepTools,
  signal: AbortSignal,
): Promise<boolean> {
  const engine = await move.connect(side, signal)
  // Other services may keep reading a host path, so look for the containers of the moved services instead.
  for (const { id } of move.record.paths?.length ? move.record.services : []) {
    const filters = { label: [`${SERVICE_ID_LABEL}=${id}`] }
    if ((await listContainers(engine, signal, { filters })).length > 0) return true
  }
  const containers = await Promise.all(
    move.record.volumes.map((names) =>
      listVolumeContainers(engine, names[side], signal, (each) => tools.engine(each)),
    ),
  )
  return containers
    .flat()
    .some(({ running, isRemoving = false, task, copy }) => running && !isRemoving && task && !copy)
}

export const isOnTarget = (spec: RawSpec, { constraints }: MovedService): boolean =>
  constraints.target.every(
    (each) => isImageConstraint(each) || summarizeSpec(spec).constraints.includes(each),
  )

/**
 * Assigns a stopped service to the source node or the target node, without starting it. A separate update
 * starts the service later. Swarm rolls back only the latest update, so a rollback can undo the start but
 * cannot return the service to its old data.
 */
export async function* switchService(
  move: Move,
  service: MovedService,
  side: Side,
  tools: StepTools,
  signal: AbortSignal,
): Progress {
  const { record } = move
  const { pins } = move.tools.replicaJournal
  const { id, name } = service
  const nodes = [record.nodes[side].id]
  const apply = (raw: RawService): RawSpec => {
    if (replicasOf(raw.Spec) !== 0 && !(service.replicas === 0 && isRunOnce(normalizeService(raw))))
      throw new AppError('engine.conflict', `Someone else started ${name} during the move.`)
    const Spec = specForSide(scaledTo(raw.Spec, 0), service, record, side)
    return pins && side === 'source'
      ? addPin({ ...raw, Spec }, nodes, tools.state().nodes, pins, { isMarked: false })
      : Spec
  }
  yield* requestOrThrow(tools, signal, (engine, each) => updateServiceSpec(engine, id, { apply }, each))
  // The constraint for the target node is permanent. Clear the list of temporary constraints, so that the
  // cleanup does not remove it.
  if (side === 'target') pins?.add({ id, name, nodes, constraints: [] })
}
