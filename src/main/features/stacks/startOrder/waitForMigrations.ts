// Keeps a deploy from stopping a migration halfway, which could leave a database between two schemas.
import { AppError } from '#shared/errors.ts'
import { mayStillRun } from '#shared/model/swarm/task.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { CONNECTION_TIMEOUT_MS, JOB_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { newestPerSlot } from '#core/state/taskOrder.ts'
import type { ServiceChanges } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import { findMigrations, readStartOrder, runsOnce } from '../model/readStartOrder.ts'

const POLL_INTERVAL_MS = 1000

/**
 * Returns a function to call right before a service is updated or removed. It waits while the service is a running
 * migration, or a dependency of one, whatever the result of that run. It returns false if the deploy was stopped.
 * @param waitReasons receives what each service is waiting for
 */
export function createMigrationWait(
  { services, removed }: Pick<ServiceChanges, 'services' | 'removed'>,
  waitReasons: Map<string, string>,
) {
  const live = [...services.flatMap((each) => each.live ?? []), ...removed]
  const order = readStartOrder(live.map(({ spec }) => spec))
  const names = findMigrations([...services, ...live].map(({ spec }) => spec))
  // After an interrupted deploy, the service that waits for a migration may not have its label yet.
  const migrations = live.filter(
    (each) => runsOnce(each.spec) && (names.has(each.name) || removed.includes(each)),
  )

  return async function* (
    name: string,
    tools: StepTools,
    stop: AbortSignal,
  ): AsyncGenerator<StepProgress, boolean> {
    const needsResult = services.some((each) => each.name === name && each.migration !== 'skipped')
    for (const migration of migrations) {
      if (migration.name !== name && order.get(migration.name)?.has(name) !== true) continue
      for await (const progress of pollRun(migration, needsResult && migration.name === name, tools, stop)) {
        waitReasons.set(name, progress.detail)
        yield progress
      }
      waitReasons.delete(name)
    }
    return !stop.aborted
  }
}

/** @param failsIfLost a node that is down may only be cut off, so a second run could overlap with the first */
async function* pollRun(
  { id, name }: LiveService,
  failsIfLost: boolean,
  tools: StepTools,
  stop: AbortSignal,
): AsyncGenerator<StepProgress> {
  const findNode = (nodeId: string | null) => tools.state().nodes.get(nodeId ?? '')
  const names = {
    service: () => undefined,
    nodeName: () => undefined,
    isNodeDown: (nodeId: string) => findNode(nodeId)?.state === 'down',
  }
  const wayOut = `run “docker service scale -d ${name}=0”, and deploy again`
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal: stop })) {
    const tasks = yield* retryRequest(
      tools,
      stop,
      (engine, signal) => readTasks(engine, { service: [id] }, signal, names),
      CONNECTION_TIMEOUT_MS,
    )
    const lost = newestPerSlot(tasks?.value ?? []).find(
      (task) => failsIfLost && mayStillRun(task) && task.desiredState !== 'remove',
    )
    const task = lost ?? tasks?.value.find(({ phase }) => ['starting', 'running', 'stopping'].includes(phase))
    if (task === undefined) return
    const node = findNode(task.nodeId)?.hostname ?? 'its node'
    if (lost !== undefined)
      throw new AppError(
        'operation.failed',
        `The migration ${name} has no result, because ${node} went down during its run.`,
        {
          hint: `Bring ${node} back, and deploy again. If the migration cannot still be running there, you can instead ${wayOut}.`,
        },
      )
    if (attempt.elapsedMs() > JOB_TIMEOUT_MS)
      throw new AppError(
        'timeout',
        `The migration ${name} is still running after ${formatRoughDuration(JOB_TIMEOUT_MS)}.`,
        {
          hint: `To cancel it, ${wayOut}.`,
        },
      )
    yield { detail: `Waiting for the earlier run of ${name} to finish on ${node}. If it hangs, ${wayOut}` }
  }
}
