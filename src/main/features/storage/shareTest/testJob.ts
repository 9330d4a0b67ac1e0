// Defines the temporary global jobs that test a share, and removes what they leave on the nodes.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { TemporaryService, TemporarySpec, TemporaryTask } from '#core/containers/temporaryService.ts'
import { deleteContainer, listContainers } from '#core/docker/api/containers.ts'
import { listVolumes, removeVolume } from '#core/docker/api/volumes.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'

/**
 * The label on the services, containers and volumes of a share test. Its value is the test's ID, so
 * leftovers can be found after a crash.
 */
export const testLabel = 'swarmdeck.share-test'

export interface TestJob {
  readonly name: string
  readonly testId: string
  readonly image: string
  readonly script: string
  /** Null for root. */
  readonly user: string | null
  /** The IDs of the nodes on which the job must not run. */
  readonly excludedNodes: readonly string[]
  /** If null, the container mounts nothing and uses the host network. */
  readonly volume: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    readonly target: string
    readonly readOnly: boolean
  } | null
}

/** Builds a global job whose tasks are not restarted. Jobs require Docker API 1.41. */
export function createJobSpec(job: TestJob): TemporarySpec {
  const { volume } = job
  const labels = { [testLabel]: job.testId }
  return {
    Name: job.name,
    Labels: labels,
    TaskTemplate: {
      ContainerSpec: {
        Image: job.image,
        Labels: labels,
        Command: ['sh', '-c', job.script],
        User: job.user ?? '0',
        StopGracePeriod: 1_000_000,
        ...(volume === null
          ? {}
          : {
              Mounts: [
                {
                  Type: 'volume',
                  Source: volume.name,
                  Target: volume.target,
                  ReadOnly: volume.readOnly,
                  VolumeOptions: {
                    // Prevent Docker from copying the image's files into the share.
                    NoCopy: true,
                    Labels: labels,
                    DriverConfig: { Name: 'local', Options: volume.options },
                  },
                },
              ],
            }),
      },
      RestartPolicy: { Condition: 'none' },
      // Use json-file, because the node's default log driver may not support reading logs.
      LogDriver: { Name: 'json-file' },
      Placement: { Constraints: job.excludedNodes.map((id) => `node.id!=${id}`) },
      ...(volume === null ? { Networks: [{ Target: 'host' }] } : {}),
    },
    Mode: { GlobalJob: {} },
  }
}

/** Returns the job's newest task by node ID. */
export async function readJobTasks(service: TemporaryService): Promise<Map<string | null, TemporaryTask>> {
  const newest = new Map<string | null, TemporaryTask>()
  for (const task of await service.readTasks({ about: 'the tasks of the share test', noTimeout: true })) {
    const other = newest.get(task.nodeId)
    if (other === undefined || other.createdAt < task.createdAt) newest.set(task.nodeId, task)
  }
  return newest
}

export const hasFinished = ({ state }: Task): boolean =>
  ['complete', 'failed', 'rejected', 'shutdown', 'orphaned', 'remove'].includes(state)

const containerRecord = z.object({
  Id: z.string(),
  Created: z.number(),
  Labels: z.record(z.string(), z.string()).nullish(),
})
const volumeRecord = z.object({ Name: z.string(), CreatedAt: z.string().nullish() })

/**
 * Removes this test's containers and volumes from a node. Also removes containers and volumes that other
 * tests left behind, if they are older than `olderThanMs`.
 * @returns the number of objects found for this test, including any that could not be removed
 */
export async function removeLeftovers(
  engine: Engine,
  testId: string,
  olderThanMs: number,
  signal: AbortSignal,
): Promise<number> {
  const subject = 'the leftovers of a share test'
  const options = { filters: { label: [testLabel] }, about: subject, noTimeout: true }
  let foundCount = 0
  for (const raw of await listContainers(engine, signal, { ...options, all: true })) {
    const { Id, Labels, Created } = parseRecord(containerRecord, raw, subject)
    const isFromThisTest = Labels?.[testLabel] === testId
    if (!isFromThisTest && !(Date.now() - Created * 1000 > olderThanMs)) continue
    if (isFromThisTest) foundCount += 1
    await deleteContainer(engine, Id, signal, { force: true, v: true, about: subject }).catch(() => {})
  }
  for (const raw of await listVolumes(engine, signal, options)) {
    const { Name, CreatedAt } = parseRecord(volumeRecord, raw, subject)
    const isFromThisTest = Name === testId
    const age = Date.now() - Date.parse(CreatedAt ?? '')
    if (!isFromThisTest && !(age > olderThanMs)) continue
    if (isFromThisTest) foundCount += 1
    try {
      await removeVolume(engine, Name, signal, { about: subject })
    } catch (error) {
      // The deletion can fail while a container that is being removed still uses the volume. Ignore the
      // error, because the caller retries.
      if (!(error instanceof AppError)) throw error
    }
  }
  return foundCount
}
