// Creates, polls and removes the temporary global jobs that test a share.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { requestStream } from '../../../core/docker/readRequests.ts'
import { list, parseList, parseRecord, text } from '../../../core/docker/fieldSchemas.ts'

/**
 * The label on the services, containers and volumes of a share test. Its value is the test's ID, so
 * leftovers can be found after a crash.
 */
export const testLabel = 'swarmdeck.share-test'

const created = z.object({ ID: z.string() })
const taskRecord = z.object({
  ID: z.string(),
  NodeID: text,
  CreatedAt: text,
  Status: z.object({
    State: text,
    Err: text,
    Message: text,
    ContainerStatus: z.object({ ExitCode: z.number().nullish() }).nullish(),
  }),
})

export interface JobTask {
  readonly id: string
  readonly nodeId: string
  readonly state: string
  readonly error: string
  readonly message: string
  readonly exitCode: number | null
}

export interface TestJob {
  readonly name: string
  readonly testId: string
  readonly image: string
  readonly script: string
  /** The IDs of the nodes on which the job must not run. */
  readonly excludedNodes: readonly string[]
  /** If null, the container mounts nothing and uses the host network. */
  readonly volume: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    readonly target: string
    readonly readOnly: boolean
  } | null
  readonly registryAuth: string | null
}

/** Creates a global job whose tasks are not restarted, and returns its ID. Jobs require Docker API 1.41. */
export async function createJob(engine: Engine, job: TestJob, signal: AbortSignal): Promise<string> {
  const { volume } = job
  const labels = { [testLabel]: job.testId }
  const body = {
    Name: job.name,
    Labels: labels,
    TaskTemplate: {
      ContainerSpec: {
        Image: job.image,
        Labels: labels,
        Command: ['sh', '-c', job.script],
        User: '0',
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
  const response = await engineRequest(
    engine,
    {
      method: 'POST',
      path: '/services/create',
      body,
      registryAuth: job.registryAuth ?? undefined,
      about: 'the share test',
    },
    signal,
  )
  return parseRecord(created, response, 'the share test').ID
}

/** Returns the job's newest task on each node. */
export async function readJobTasks(
  engine: Engine,
  serviceId: string,
  signal: AbortSignal,
): Promise<JobTask[]> {
  const subject = 'the tasks of the share test'
  const response = await engineRequest(
    engine,
    {
      method: 'GET',
      path: '/tasks',
      query: { filters: JSON.stringify({ service: [serviceId] }) },
      about: subject,
    },
    signal,
  )
  const newest = new Map<string, z.infer<typeof taskRecord>>()
  for (const raw of parseList(response, subject)) {
    const task = parseRecord(taskRecord, raw, subject)
    const other = newest.get(task.NodeID)
    if (other === undefined || other.CreatedAt < task.CreatedAt) newest.set(task.NodeID, task)
  }
  return [...newest.values()].map(({ ID, NodeID, Status }) => ({
    id: ID,
    nodeId: NodeID,
    state: Status.State,
    error: Status.Err,
    message: Status.Message,
    exitCode: Status.ContainerStatus?.ExitCode ?? null,
  }))
}

export const hasFinished = ({ state }: JobTask): boolean =>
  ['complete', 'failed', 'rejected', 'shutdown', 'orphaned', 'remove'].includes(state)

const LOG_TIMEOUT_MS = 10_000
const MAX_OUTPUT_BYTES = 64 * 1024

/** If the node does not end the log stream in time, returns the output received so far. */
export async function readTaskOutput(engine: Engine, taskId: string, signal: AbortSignal): Promise<string> {
  const deadline = withTimeout(signal, LOG_TIMEOUT_MS)
  const chunks: Buffer[] = []
  let size = 0
  try {
    const stream = await requestStream(
      engine,
      {
        path: `/tasks/${taskId}/logs`,
        query: { stdout: true, stderr: true },
        about: 'the output of the share test',
      },
      deadline,
    )
    for await (const chunk of stream) {
      if (!Buffer.isBuffer(chunk) || size > MAX_OUTPUT_BYTES) continue
      chunks.push(chunk)
      size += chunk.length
    }
  } catch (error) {
    signal.throwIfAborted()
    if (!deadline.aborted && !(error instanceof AppError)) throw error
  }
  return demultiplex(Buffer.concat(chunks))
}

/**
 * Extracts the text from a Docker log stream. Each frame starts with an 8-byte header that contains the stream
 * type, three zero bytes and the length.
 */
function demultiplex(bytes: Buffer): string {
  let text = ''
  for (let offset = 0; offset + 8 <= bytes.length;) {
    const length = bytes.readUInt32BE(offset + 4)
    text += bytes.toString('utf8', offset + 8, offset + 8 + length)
    offset += 8 + length
  }
  return text
}

const serviceRecord = z.object({
  ID: z.string(),
  CreatedAt: text,
  Spec: z.object({ Labels: z.record(z.string(), z.string()).nullish() }),
})

/** Removes the jobs of one test, or all test jobs older than `olderThanMs`. */
export async function removeJobs(
  engine: Engine,
  filter: { readonly testId: string } | { readonly olderThanMs: number },
  signal: AbortSignal,
): Promise<void> {
  const label = 'testId' in filter ? `${testLabel}=${filter.testId}` : testLabel
  const response = await engineRequest(
    engine,
    {
      method: 'GET',
      path: '/services',
      query: { filters: JSON.stringify({ label: [label] }) },
      about: 'the share tests',
    },
    signal,
  )
  for (const raw of parseList(response, 'the services')) {
    const { ID, CreatedAt } = parseRecord(serviceRecord, raw, 'a service')
    if ('olderThanMs' in filter && Date.now() - Date.parse(CreatedAt) < filter.olderThanMs) continue
    await ignoreNotFound(
      engineRequest(engine, { method: 'DELETE', path: `/services/${ID}`, about: 'the share test' }, signal),
    )
  }
}

const containerRecord = z.object({
  Id: z.string(),
  Created: z.number(),
  Labels: z.record(z.string(), z.string()).nullish(),
})
const volumeRecord = z.object({ Name: z.string(), CreatedAt: z.string().nullish() })
const volumesRecord = z.object({ Volumes: list(z.unknown()) })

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
  const filters = JSON.stringify({ label: [testLabel] })
  const query = { filters }
  const containers = await engineRequest(
    engine,
    { method: 'GET', path: '/containers/json', query: { ...query, all: 'true' }, about: subject },
    signal,
  )
  let foundCount = 0
  for (const raw of parseList(containers, subject)) {
    const { Id, Labels, Created } = parseRecord(containerRecord, raw, subject)
    const isFromThisTest = Labels?.[testLabel] === testId
    if (!isFromThisTest && !(Date.now() - Created * 1000 > olderThanMs)) continue
    if (isFromThisTest) foundCount += 1
    await ignoreNotFound(
      engineRequest(
        engine,
        { method: 'DELETE', path: `/containers/${Id}`, query: { force: 'true', v: 'true' }, about: subject },
        signal,
      ),
    ).catch(() => {})
  }
  const volumes = await engineRequest(
    engine,
    { method: 'GET', path: '/volumes', query, about: subject },
    signal,
  )
  for (const raw of parseRecord(volumesRecord, volumes, subject).Volumes) {
    const { Name, CreatedAt } = parseRecord(volumeRecord, raw, subject)
    const isFromThisTest = Name === testId
    const age = Date.now() - Date.parse(CreatedAt ?? '')
    if (!isFromThisTest && !(age > olderThanMs)) continue
    if (isFromThisTest) foundCount += 1
    try {
      await ignoreNotFound(
        engineRequest(
          engine,
          { method: 'DELETE', path: `/volumes/${encodeURIComponent(Name)}`, about: subject },
          signal,
        ),
      )
    } catch (error) {
      // The deletion can fail while a container that is being removed still uses the volume. Ignore the
      // error, because the caller retries.
      if (!(error instanceof AppError)) throw error
    }
  }
  return foundCount
}

async function ignoreNotFound(removal: Promise<unknown>): Promise<void> {
  try {
    await removal
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
