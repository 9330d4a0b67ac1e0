// Keeps a change from running a migration or another run-once service. Docker runs one whenever its task is outdated.
import { listAwaitedJobs } from '#shared/compose/startOrder.ts'
import { AppError } from '#shared/errors.ts'
import { hasJobLabel, isRunOnce, LAST_RUN_LABEL } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { findLastRun, toHeldSpec } from '#core/state/read/heldJob.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { rawSpec, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { newestPerSlot } from '#core/state/taskOrder.ts'
import { toSpecChange } from './proposals.ts'

/** Returns `after`, with 0 replicas if it would start a run. Throws if it would interrupt a migration. */
export async function holdJob(
  engine: Engine,
  before: RawService,
  after: RawSpec,
  signal: AbortSignal,
): Promise<RawSpec> {
  const { ID: id, Spec: spec } = before
  const service = normalizeService(before)
  if (!hasJobLabel(service) || !isRunOnce(service) || replicasOf(spec) === null) return after
  if (replicasOf(spec) === 0 && !(LAST_RUN_LABEL in service.labels)) return after
  const tasks = newestPerSlot(await readTasks(engine, { service: [id] }, signal))
  const staysOnNode = async ({ nodeId }: Task): Promise<boolean> => {
    if (nodeId === null) return true
    const node = await orNull(getNode(engine, nodeId, signal))
    return node !== null && meetsConstraints(node, constraintsOf(after))
  }
  const keepsTasks = replicasOf(after) === replicasOf(spec) && !toSpecChange(before, after).restarts
  if (keepsTasks && (await Promise.all(tasks.map(staysOnNode))).every(Boolean)) return after
  const lastRun = findLastRun(spec, tasks) ?? 'failed'
  if (lastRun !== 'running') return rawSpec.parse(toHeldSpec(after, lastRun))
  const awaited = await collectFromServices(
    engine,
    (raw) => listAwaitedJobs(normalizeService(raw).labels),
    signal,
  )
  if (!awaited.includes(spec.Name)) return after
  throw new AppError('engine.conflict', `The migration ${spec.Name} is still running.`, {
    hint: 'Try again when it has finished.',
  })
}
