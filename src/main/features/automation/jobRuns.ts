// Supports rules that run a Swarm job: reports the job's state and removes containers from earlier runs.
import { z } from 'zod'
import type { Action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { isJob, runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { removeContainer } from '#core/containers/scratchContainers.ts'
import type { Core } from '#core/core.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord } from '#core/docker/fieldSchemas.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { findService } from './findService.ts'

const CLEANUP_TIMEOUT_MS = 60_000

/** The number of stopped containers to keep on each node, so that their logs remain available. */
const CONTAINERS_TO_KEEP = 5
const containers = list(z.object({ Id: z.string(), Created: z.number() }))

/**
 * Removes a job's older stopped containers from one node, and returns the number removed. Each run of a job
 * leaves a stopped container behind, because Docker's task history limit does not apply to jobs.
 */
async function pruneJobContainers(node: Engine, serviceId: string, signal: AbortSignal): Promise<number> {
  const about = 'the containers of earlier runs'
  const filters = { label: [`${SERVICE_ID_LABEL}=${serviceId}`], status: ['exited'] }
  const raw = await listContainers(node, signal, { all: true, filters, about })
  const old = parseRecord(containers, raw, about)
    .toSorted((a, b) => b.Created - a.Created)
    .slice(CONTAINERS_TO_KEEP)
  for (const { Id } of old) await removeContainer(node, Id, signal)
  return old.length
}

export function jobRuns({ clusters, nodeConnections }: Pick<Core, 'clusters' | 'nodeConnections'>) {
  const jobOf = (connectionId: string, action: Action): Service | null => {
    if (action.kind !== 'service.restart') return null
    const state = clusters.snapshot(connectionId)
    const service = state === null ? undefined : findService(state, action.service)
    return service !== undefined && runsToCompletion(service) ? service : null
  }

  /**
   * Removes the job's old containers from the nodes on which the job just ran.
   * @returns lines for the run's log
   */
  const cleanUp = async (connectionId: string, job: Service, closing: AbortSignal): Promise<string[]> => {
    const signal = withTimeout(closing, CLEANUP_TIMEOUT_MS)
    try {
      const engine = await clusters.engine(connectionId, signal)
      const names = { service: () => job, nodeName: () => undefined }
      const tasks = await readTasks(engine, { service: [job.id], '_up-to-date': ['true'] }, signal, names)
      const counts = await Promise.all(
        [...new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []))].map(async (nodeId) => {
          const host = await nodeConnections.host(connectionId, nodeId, signal)
          return pruneJobContainers(await host.engine(signal), job.id, signal)
        }),
      )
      const count = counts.reduce((sum, each) => sum + each, 0)
      return count === 0 ? [] : [`Removed ${pluralize(count, 'container')} from earlier runs`]
    } catch (error) {
      return [`Containers from earlier runs were not removed: ${errorMessage(error)}`]
    }
  }

  return {
    isRunning: (connectionId: string, action: Action): boolean =>
      (jobOf(connectionId, action)?.running ?? 0) > 0,

    stallReason: (connectionId: string, action: Action): string | null => {
      const job = jobOf(connectionId, action)
      return job?.running === 0 && job.overdue > 0 ? (job.reason?.plain ?? 'No task has started') : null
    },

    /**
     * Called after each action that a rule runs. If the action ran a job, removes containers from earlier runs
     * of that job.
     */
    finish: async (
      connectionId: string,
      action: Action,
      operation: Operation,
      signal: AbortSignal,
    ): Promise<Operation> => {
      const job = jobOf(connectionId, action)
      // Only jobs need cleanup. For other services, Docker's task history limit removes old containers.
      if (job === null || !isJob(job) || signal.aborted) return operation
      const at = new Date().toISOString()
      const cleanup = (await cleanUp(connectionId, job, signal)).map((text) => ({ at, text }))
      // Insert the cleanup messages before the job's output, so that the output stays at the end of the log.
      const outputStart = operation.log.findIndex(({ text }) => text === operation.detail) + 1
      return { ...operation, log: operation.log.toSpliced(outputStart, 0, ...cleanup) }
    },
  }
}
