// Finishes moving a service to another node, after success, failure, cancellation or a crash. If the move
// reached the `committed` phase, it is completed. Otherwise, it is reverted.
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { removeContainer } from '#core/containers/scratchContainers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { removePinCommand } from '../temporaryConstraints.ts'
import { replacePreviousSpec, returnToNode, scaledTo } from '../stopServices.ts'
import { inspectVolume, listVolumeContainers, removeVolume } from '../volumes/volumeApi.ts'
import {
  helperName,
  MOVE_LABEL,
  specForSide,
  type Move,
  type MovedService,
  type MoveRecord,
  type Side,
} from './moveJournalEntry.ts'
import { removeStagedCopy } from './stagedCopies.ts'
import { isOnTarget, requestOrThrow, switchService, type Progress } from './stopAndReassignServices.ts'

const CLEANUP_TIMEOUT_MS = 30_000
const TASK_DELETION_TIMEOUT_MS = 15_000
const POLL_INTERVAL_MS = 250

type Specs = ReadonlyMap<MovedService, RawSpec>

export async function* finishMove(move: Move, tools: StepTools, signal: AbortSignal): Progress {
  const { pins } = move.tools.replicaJournal
  if (move.record.phase === 'settled') {
    await cleanUp(move)
    return
  }
  try {
    yield* resumeServices(move, tools, signal)
    move.save({ phase: 'settled', hasAbandonedCopy: move.result === 'source' })
    await cleanUp(move)
    if (pins && move.result === 'source')
      for (const { id } of move.record.services) yield* returnToNode(id, pins, tools, signal)
  } finally {
    for (const { id } of move.record.services) pins?.releaseLater(id)
  }
}

async function* resumeServices(move: Move, tools: StepTools, signal: AbortSignal): Progress {
  const { phase } = move.record
  const specs = yield* readSpecs(move, tools, signal)
  if (phase === 'committed' && ![...specs].some(([service, spec]) => isOnTarget(spec, service))) {
    move.warnings.add('Someone else changed or removed the service during the move')
    return
  }
  // Someone may have started a service on the target node while Swarmdeck was not running.
  const runsOnTarget = [...specs].some(
    ([service, spec]) => isOnTarget(spec, service) && replicasOf(spec) !== 0,
  )
  const side = phase === 'committed' || (phase === 'switching' && runsOnTarget) ? 'target' : 'source'
  if (phase === 'switching') {
    if (side === 'target') move.save({ keepsCopies: true })
    for (const [service, spec] of specs)
      if (isOnTarget(spec, service) !== (side === 'target'))
        yield* switchService(move, service, side, tools, signal)
  }
  const changed = [...specs.keys()].filter((service) => phase !== 'copying' || move.stopped.has(service))
  for (const service of move.stopped) {
    if (specs.has(service)) yield* startService(move, service, tools, signal)
    else move.tools.replicaJournal.forget(service.id)
  }
  move.result = side
  for (const service of changed) {
    const isTemporary = (previous: RawSpec, current: RawSpec): boolean =>
      (replicasOf(previous) === 0 && replicasOf(current) !== 0) ||
      isOnTarget(previous, service) !== isOnTarget(current, service)
    yield* requestOrThrow(tools, signal, (engine, each) =>
      replacePreviousSpec(engine, service.id, each, isTemporary),
    )
  }
  if (side === 'target') yield* updateReferences(move, specs, tools, signal)
}

/** Omits services that have been removed. */
async function* readSpecs({ record }: Move, tools: StepTools, signal: AbortSignal): Progress<Specs> {
  const specs = new Map<MovedService, RawSpec>()
  for (const service of record.services) {
    try {
      const { Spec } = yield* requestOrThrow(tools, signal, (engine, each) =>
        readService(engine, service.id, each),
      )
      specs.set(service, Spec)
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }
  return specs
}

/**
 * Restores the replica count, without waiting for the tasks.
 * @param isKnownStopped true if the service is known to be stopped. This skips a request and shortens the
 * downtime.
 */
export async function* startService(
  move: Move,
  service: MovedService,
  tools: StepTools,
  signal: AbortSignal,
  isKnownStopped = false,
): Progress {
  const { id, name, replicas } = service
  const apply = ({ Spec }: RawService): RawSpec => (replicasOf(Spec) === 0 ? scaledTo(Spec, replicas) : Spec)
  move.tools.replicaJournal.note({ id, name, from: replicas, to: 0 })
  yield* requestOrThrow(tools, signal, async (engine, each) => {
    if (isKnownStopped || replicasOf((await readService(engine, id, each)).Spec) === 0)
      await updateServiceSpec(engine, id, { apply }, each)
  })
  move.tools.replicaJournal.forget(id)
  move.stopped.delete(service)
}

/** The volumes and host paths that the services no longer use on the source node. */
function listRelocated({ volumes, paths = [], boundVolumes = [], sameStorage = [] }: MoveRecord) {
  const left = paths.flatMap(({ path, isLeft }) =>
    isLeft && !sameStorage.some((folder) => isInFolder(path, folder)) ? path : [],
  )
  const bound = boundVolumes.flatMap(({ name, path }) => (left.includes(path) ? name : []))
  return [...volumes, ...[...left, ...bound].map((data) => ({ source: data, target: data }))]
}

/** Updates backup rules, the backup history and stack files. */
async function* updateReferences(
  { record, tools, warnings }: Move,
  specs: Specs,
  steps: StepTools,
  signal: AbortSignal,
): Progress {
  const { nodes, stackFile } = record
  for (const { source, target } of listRelocated(record)) {
    tools.moves.moveBackupHistory({
      services: record.services.map(({ name }) => name),
      source: { ...nodes.source, volume: source },
      target: { ...nodes.target, volume: target },
    })
    const move = {
      from: source,
      fromNode: nodes.source,
      to: target,
      nodes: [nodes.target],
      isOldInUse: false,
    }
    const rules = tools.followMove(move)
    for (const warning of (await tools.followMoveOnHost?.(move)) ?? []) warnings.add(warning)
    if (rules.length > 0)
      yield { detail: 'Updating backup rules', log: [`Updated the backup rules ${formatList(rules)}`] }
  }
  for (const [service, spec] of specs) {
    const before = specForSide(spec, service, record, 'source')
    const after = specForSide(spec, service, record, 'target')
    try {
      const save = yield* requestOrThrow(steps, signal, (engine, each) =>
        tools.stackFile.prepareWrite(
          { engine, tools, signal: each },
          { service: service.id, stackFile, before },
          () => after,
        ),
      )
      const saved = await save([before, after])
      saved.onEnd?.('converged', `Moved ${service.name} to ${nodes.target.hostname}`)
      for (const warning of saved.warnings) warnings.add(warning)
    } catch (error) {
      if (signal.aborted) throw error
      warnings.add(`The stack’s file was not updated. ${errorMessage(error)}`)
    }
  }
}

/**
 * Removes the helper containers and any abandoned copy. If a node is unreachable, the move stays in the
 * journal, so that the cleanup is retried later.
 */
async function cleanUp(move: Move): Promise<void> {
  const results = await Promise.allSettled([cleanUpNode(move, 'source'), cleanUpTarget(move)])
  if (results.every(({ status }) => status === 'fulfilled')) move.tools.moves.save(move.operationId, null)
  else move.warnings.add('Swarmdeck will finish the cleanup when both nodes are reachable')
  const { hasAbandonedCopy, nodes } = move.record
  if (hasAbandonedCopy === true)
    move.warnings.add(
      `Until the cleanup finishes, the service can run only on ${nodes.source.hostname}. The data copied to ${nodes.target.hostname} may be incomplete`,
    )
}

async function cleanUpTarget(move: Move): Promise<void> {
  await cleanUpNode(move, 'target')
  const { staged = [], hasAbandonedCopy, nodes } = move.record
  for (const { target, state, isReadOnly } of hasAbandonedCopy === true ? staged : [])
    if (state !== 'staged' && !isReadOnly)
      makePinsPermanent(move, `${target} on ${nodes.target.hostname} keeps the copied data`)
  move.save({ hasAbandonedCopy: false })
}

/**
 * Keeps the services on their current nodes, so that none can start on the target node and use the leftover
 * copy. The journal lists the constraints to remove later, so taking a constraint off that list makes it
 * permanent.
 */
function makePinsPermanent({ record, tools, warnings }: Move, reason: string): void {
  const { pins } = tools.replicaJournal
  warnings.add(reason)
  for (const { id } of record.services) {
    const pin = pins?.get(id)
    if (!pin || pin.constraints.length === 0) continue
    pins?.remove(id)
    warnings.add(
      `${pin.name} is still restricted to its current node. To lift this restriction, remove the copy, then run: ${removePinCommand(pin)}`,
    )
  }
}

async function cleanUpNode(move: Move, side: Side): Promise<void> {
  const {
    id,
    volumes,
    paths = [],
    boundVolumes = [],
    staged = [],
    snapshots = [],
    nodes,
    keepsCopies,
    hasAbandonedCopy,
  } = move.record
  const signal = abortAfter(CLEANUP_TIMEOUT_MS)
  if (!(await move.tools.clusterState(signal)).nodes.has(nodes[side].id)) return
  const engine = await move.connect(side, signal)
  if (side === 'target' && hasAbandonedCopy === true && !keepsCopies)
    await waitForTaskDeletion(move, engine, signal)
  const names = volumes.map((each) => each[side])
  for (const data of [...names, ...snapshots, ...paths.map(({ path }) => path), ''])
    await removeContainer(engine, helperName(id, data), signal)
  if (side === 'source') return
  const created = [...names, ...boundVolumes.map(({ name }) => name), ...(keepsCopies ? [] : snapshots)]
  for (const volume of hasAbandonedCopy === true ? created : []) {
    const reason = `The copied volume ${volume} was not removed from ${nodes.target.hostname}, because a container may have used it`
    if ((await inspectVolume(engine, volume, signal))?.Labels?.[MOVE_LABEL] !== id) continue
    try {
      if (keepsCopies) makePinsPermanent(move, reason)
      else await removeVolume(engine, volume, false, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'volume.inUse') throw error
      makePinsPermanent(move, reason)
    }
  }
  for (const copy of staged) await removeStagedCopy(move, copy, abortAfter(CLEANUP_TIMEOUT_MS))
}

/**
 * Swarm deletes the containers of a stopped service shortly after they exit. Until then, Docker refuses to
 * remove their volumes. A timeout is not an error, because the caller handles volumes that are still in use.
 */
async function waitForTaskDeletion({ record }: Move, engine: Engine, signal: AbortSignal): Promise<void> {
  const { volumes, boundVolumes = [], staged = [] } = record
  const names = [...volumes.map(({ target }) => target), ...boundVolumes.map(({ name }) => name)].filter(
    (name) => !staged.some(({ target }) => target === name),
  )
  await waitUntil({
    read: () => Promise.all(names.map((name) => listVolumeContainers(engine, name, signal))),
    isDone: (containers) =>
      !containers
        .flat()
        .some(({ task, copy, running, isRemoving }) => task && !copy && (!running || isRemoving)),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: TASK_DELETION_TIMEOUT_MS,
    signal,
  })
}
