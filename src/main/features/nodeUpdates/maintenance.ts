// Takes a node out of service for maintenance and puts it back afterward. Services with local data get a
// temporary placement constraint, so that Swarm does not move them away from their data.
import { AppError } from '#shared/errors.ts'
import type { Availability } from '#shared/model/swarm/node.ts'
import { isJob } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { findPlacementFailure } from '#shared/swarm/placement.ts'
import { formatList } from '#core/actions/previewText.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import { isIdle, readReplicas } from '#core/state/health/replicas.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import {
  BROKEN_ROUTES_LABEL,
  changeNode,
  drainNode,
  planDrain,
  readDrainContext,
  RESTORE_LABEL,
  withoutUpdateLabels,
  type DrainContext,
  type ServiceMove,
} from '../nodes/index.ts'
import { staleValueError } from '../services/index.ts'
import { pinService, returnToNode } from '../storage/index.ts'
import { logProgress, request, type NodeContext } from './nodeUpdateContext.ts'
import { poll, type Work } from './poll.ts'
import { getIgnoredRoutes } from './restartChecks.ts'
import {
  assertDrainable,
  findTaskNodes,
  getPreviousAvailability,
  hasLocalData,
  isNeverReplaced,
  isUnfinished,
  proposeMaintenance,
} from './updatePlan.ts'

const SERVICES_TIMEOUT_MS = 15 * 60_000
/** Swarm prefers another node after five failures, so a replica gets to try up to three nodes. */
const MAX_REJECTED_TASKS = 15

export interface Workload extends DrainContext {
  readonly moves: readonly ServiceMove[]
  /** How many tasks each affected service must be running after the maintenance, by service ID. */
  readonly expected: ReadonlyMap<string, number>
}

/** Finds the services that draining the node would affect. Throws if the node cannot be drained safely. */
export function readWorkload(context: NodeContext): Work<Workload> {
  const { node, action, tools } = context
  return request(context, async (engine, signal) => {
    const state = await tools.clusterState(signal)
    const drain = await readDrainContext(engine, state, { node: node.id }, signal)
    const { moves } = await runInSlices(planDrain(drain))
    await tools.preflight(proposeMaintenance(drain.node), { engine, signal })
    assertDrainable(drain, moves, action)
    const ids = moves
      .filter((move) => move.fate !== 'finishes' && !isNeverReplaced(move))
      .map(({ service }) => service.id)
    const running = Map.groupBy(
      drain.tasks.filter(({ phase }) => phase === 'running'),
      ({ serviceId }) => serviceId,
    )
    const countRunning = (id: string) => running.get(id)?.length ?? 0
    // Do not wait for services that were already crashing. The node update would otherwise fail because of a
    // problem that it did not cause.
    const stableIds = ids.filter((id) => state.services.get(id)?.health !== 'crashLooping')
    const expected = new Map(stableIds.map((id) => [id, countRunning(id)]))
    if (isUnfinished(node) && node.availability === 'drain') {
      // An earlier attempt already drained the node, so its original tasks are unknown. Assume that it ran
      // one task of every service that is global or has a pending task.
      const pendingServiceIds = new Set(
        drain.tasks.filter(({ phase }) => phase === 'pending').map(({ serviceId }) => serviceId),
      )
      for (const service of drain.services.values()) {
        if (
          expected.has(service.id) ||
          isJob(service) ||
          (service.mode.kind !== 'global' && !pendingServiceIds.has(service.id))
        )
          continue
        if (findPlacementFailure({ ...drain.node, availability: 'active' }, service) === null)
          expected.set(service.id, countRunning(service.id) + 1)
      }
    }
    return { ...drain, moves, expected }
  })
}

/**
 * Sets the node's availability. The same request saves the original availability and the broken routes in
 * node labels, so that an interrupted update can continue.
 */
export async function* setAvailability(context: NodeContext, to: Availability, from: Availability): Work {
  const { node } = context
  const routes = getIgnoredRoutes(context).join(',')
  const labels = {
    [RESTORE_LABEL]: getPreviousAvailability(node),
    ...(routes !== '' && { [BROKEN_ROUTES_LABEL]: routes }),
  }
  yield* request(context, (engine, signal) =>
    changeNode(
      engine,
      node.id,
      ({ Spec }) => {
        const current = Spec.Availability ?? 'active'
        if (current !== from && current !== to)
          throw staleValueError(`The availability of ${node.hostname}`, from, current)
        return { ...Spec, Labels: { ...withoutUpdateLabels(Spec).Labels, ...labels }, Availability: to }
      },
      signal,
    ),
  )
}

/** Restores the node's original availability and removes the update's labels. */
export async function* endMaintenance(context: NodeContext): Work {
  const { node } = context
  yield* request(context, (engine, signal) =>
    changeNode(
      engine,
      node.id,
      ({ Spec }) => ({ ...withoutUpdateLabels(Spec), Availability: getPreviousAvailability(node) }),
      signal,
    ),
  )
}

/**
 * Drains the node and waits for its tasks to start on other nodes. Returns early if the user stops the
 * update.
 */
export async function* emptyNode(context: NodeContext, { moves, tasks, nodes, expected }: Workload): Work {
  const { node, tools, cluster, stopSignal } = context
  const journal = tools.replicaJournal.pins
  if (journal === undefined)
    throw new AppError(
      'internal',
      'Services cannot be kept on their node because the operation journal is unavailable.',
    )
  for (const { service } of moves.filter(hasLocalData)) {
    yield logProgress(
      `${service.name} will not move to another node, because its data is on ${node.hostname}`,
    )
    yield* request(context, (engine, signal) =>
      pinService(engine, service.id, findTaskNodes(tasks, service.id), { nodes, journal }, signal),
    )
  }
  if (stopSignal.aborted) return
  // Earlier drains may have moved all replicas of a service to this node. To avoid downtime, start extra
  // replicas before draining the node. Skip single-replica services, because it may be unsafe to run two of
  // their tasks at once.
  const { follow } = yield* request(context, (engine, signal) =>
    drainNode(
      engine,
      { kind: 'node.drain', node: node.id, scaleUpFirst: true },
      tools,
      signal,
      ({ from }) => from > 1,
    ),
  )
  for await (const { state, detail } of follow.run(cluster, stopSignal)) {
    if (state === 'superseded') {
      context.run.restoresOnFailure = false
      throw new AppError('engine.conflict', `${detail}.`)
    }
    yield { detail }
  }
  const moved = moves.filter((move) => move.placed > 0 && !hasLocalData(move))
  try {
    yield* waitForServices(
      context,
      new Map(
        moved.map((move) => [
          move.service.id,
          (expected.get(move.service.id) ?? 0) - move.tasks + move.placed,
        ]),
      ),
      stopSignal,
      createRejectionCheck(),
    )
  } catch (error) {
    if (!stopSignal.aborted) throw error
  }
}

export async function* restoreNode(context: NodeContext, { expected, moves }: Workload): Work {
  const { node, tools, cluster, run, signal } = context
  const { pins } = tools.replicaJournal
  const previous = getPreviousAvailability(node)
  const { availability } = yield* request(context, (engine, each) => getNode(engine, node.id, each))
  // Swarm does not start tasks on a paused node. If the node was paused before the update, make it active
  // first, wait for its services to start, and then pause it again.
  const isTemporary = previous === 'pause' && expected.size + moves.length > 0
  yield* isTemporary ? setAvailability(context, 'active', availability) : endMaintenance(context)
  if (previous !== 'drain') {
    run.nodeState = `${node.hostname} accepts tasks again, but some of its services have not started`
    yield logProgress(`Waiting for the services on ${node.hostname} to start`)
    yield* waitForServices(context, expected, signal)
    if (pins) for (const id of expected.keys()) yield* returnToNode(id, pins, cluster, signal)
  }
  if (isTemporary) yield* endMaintenance(context)
  run.nodeState = null
}

type TaskCheck = (service: { readonly id: string; readonly name: string }, tasks: readonly Task[]) => void

/**
 * Returns a check that throws if the other nodes keep rejecting a replica, for example because they lack its
 * image or bind mount. Waiting for the timeout would only prolong the outage.
 */
function createRejectionCheck(): TaskCheck {
  const seenIds = new Map<string, Set<string>>()
  const counts = new Map<string, number>()
  return (service, tasks) => {
    const rejected = tasks.filter(({ state }) => state === 'rejected')
    // The first call sees the service's task history, which does not count.
    const seen = seenIds.get(service.id) ?? new Set(rejected.map(({ id }) => id))
    seenIds.set(service.id, seen)
    for (const { id, slot, error } of rejected) {
      if (seen.has(id)) continue
      seen.add(id)
      const replica = `${service.id}.${slot}`
      const count = (counts.get(replica) ?? 0) + 1
      counts.set(replica, count)
      if (count >= MAX_REJECTED_TASKS)
        throw new AppError(
          'operation.failed',
          `${service.name} cannot start on another node: ${error ?? 'its tasks were rejected'}.`,
          {
            hint: 'Fix the cause, or constrain the service to its node and select “Continue if tasks cannot move” (acceptDowntime).',
          },
        )
    }
  }
}

async function* waitForServices(
  { cluster }: NodeContext,
  expected: Workload['expected'],
  signal: AbortSignal,
  checkMissing?: TaskCheck,
): Work {
  if (expected.size === 0) return
  yield* poll('services to start', SERVICES_TIMEOUT_MS, signal, async (each) => {
    const engine = await cluster.engine(each)
    const services = (await listRawServices(engine, [...expected.keys()], each)).map(normalizeService)
    const tasks = await listTasksOf(engine, services, cluster.state().nodes, each)
    const missing = services.filter((service) => {
      const { id, mode } = service
      const started = readReplicas(service, tasks.get(id) ?? [], Date.now()).filter(
        (replica) => replica.state === 'running' || isIdle(replica),
      )
      return (
        started.length <
        Math.min(expected.get(id) ?? 0, mode.kind === 'replicated' ? mode.replicas : Infinity)
      )
    })
    for (const service of missing) checkMissing?.(service, tasks.get(service.id) ?? [])
    return missing.length === 0 ? null : formatList(missing.map(({ name }) => name))
  })
}
