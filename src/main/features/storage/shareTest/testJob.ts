// Creates, polls and removes the temporary global jobs that test a share.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { askStream } from '../../../core/docker/ask.ts'
import { list, listOf, parseRecord, text } from '../../../core/docker/fields.ts'

/** Set to the test's ID on its services, containers and volumes, so that leftovers can be found after a crash. */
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
  /** Node IDs. */
  readonly without: readonly string[]
  /** If null, the container mounts nothing and uses the host network. */
  readonly volume: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    readonly target: string
    readonly readOnly: boolean
  } | null
  readonly registryAuth: string | null
}

/** Creates a global job (API 1.41) without restarts, and returns its ID. */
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
      // The node's default log driver may not support reading logs.
      LogDriver: { Name: 'json-file' },
      Placement: { Constraints: job.without.map((id) => `node.id!=${id}`) },
      ...(volume === null ? { Networks: [{ Target: 'host' }] } : {}),
    },
    Mode: { GlobalJob: {} },
  }
  const answer = await engineRequest(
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
  return parseRecord(created, answer, 'the share test').ID
}

/** Returns the job's newest task on each node. */
export async function jobTasks(engine: Engine, serviceId: string, signal: AbortSignal): Promise<JobTask[]> {
  const about = 'the tasks of the share test'
  const answer = await engineRequest(
    engine,
    { method: 'GET', path: '/tasks', query: { filters: JSON.stringify({ service: [serviceId] }) }, about },
    signal,
  )
  const newest = new Map<string, z.infer<typeof taskRecord>>()
  for (const raw of listOf(answer, about)) {
    const task = parseRecord(taskRecord, raw, about)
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

export const hasEnded = ({ state }: JobTask): boolean =>
  ['complete', 'failed', 'rejected', 'shutdown', 'orphaned', 'remove'].includes(state)

const logMs = 10_000
const mostKept = 64 * 1024

/** If the node does not end the log stream in time, returns the output received so far. */
export async function taskOutput(engine: Engine, taskId: string, signal: AbortSignal): Promise<string> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(logMs)])
  const pieces: Buffer[] = []
  let size = 0
  try {
    const stream = await askStream(
      engine,
      {
        path: `/tasks/${taskId}/logs`,
        query: { stdout: true, stderr: true },
        about: 'the output of the share test',
      },
      limit,
    )
    for await (const piece of stream) {
      if (!Buffer.isBuffer(piece) || size > mostKept) continue
      pieces.push(piece)
      size += piece.length
    }
  } catch (error) {
    signal.throwIfAborted()
    if (!limit.aborted && !(error instanceof AppError)) throw error
  }
  return unframed(Buffer.concat(pieces))
}

/** Each frame has an 8-byte header (stream, three zeros, length), followed by its text. */
function unframed(bytes: Buffer): string {
  let text = ''
  for (let at = 0; at + 8 <= bytes.length;) {
    const length = bytes.readUInt32BE(at + 4)
    text += bytes.toString('utf8', at + 8, at + 8 + length)
    at += 8 + length
  }
  return text
}

const listed = z.object({
  ID: z.string(),
  CreatedAt: text,
  Spec: z.object({ Labels: z.record(z.string(), z.string()).nullish() }),
})

/** Removes the jobs of one test, or all test jobs older than `olderThanMs`. */
export async function removeJobs(
  engine: Engine,
  which: { readonly testId: string } | { readonly olderThanMs: number },
  signal: AbortSignal,
): Promise<void> {
  const label = 'testId' in which ? `${testLabel}=${which.testId}` : testLabel
  const answer = await engineRequest(
    engine,
    {
      method: 'GET',
      path: '/services',
      query: { filters: JSON.stringify({ label: [label] }) },
      about: 'the share tests',
    },
    signal,
  )
  for (const raw of listOf(answer, 'the services')) {
    const { ID, CreatedAt } = parseRecord(listed, raw, 'a service')
    if ('olderThanMs' in which && Date.now() - Date.parse(CreatedAt) < which.olderThanMs) continue
    await gone(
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
 * Removes this test's containers and volumes from a node, and leftovers of other tests older than `olderThanMs`.
 * @returns how many objects of this test were found, whether or not they were removed. Zero means clean.
 */
export async function removeRemains(
  engine: Engine,
  testId: string,
  olderThanMs: number,
  signal: AbortSignal,
): Promise<number> {
  const about = 'the leftovers of a share test'
  const filters = JSON.stringify({ label: [testLabel] })
  const query = { filters }
  const containers = await engineRequest(
    engine,
    { method: 'GET', path: '/containers/json', query: { ...query, all: 'true' }, about },
    signal,
  )
  let own = 0
  for (const raw of listOf(containers, about)) {
    const { Id, Labels, Created } = parseRecord(containerRecord, raw, about)
    const isOwn = Labels?.[testLabel] === testId
    if (!isOwn && !(Date.now() - Created * 1000 > olderThanMs)) continue
    if (isOwn) own += 1
    await gone(
      engineRequest(
        engine,
        { method: 'DELETE', path: `/containers/${Id}`, query: { force: 'true', v: 'true' }, about },
        signal,
      ),
    ).catch(() => {})
  }
  const volumes = await engineRequest(engine, { method: 'GET', path: '/volumes', query, about }, signal)
  for (const raw of parseRecord(volumesRecord, volumes, about).Volumes) {
    const { Name, CreatedAt } = parseRecord(volumeRecord, raw, about)
    const isOwn = Name === testId
    const age = Date.now() - Date.parse(CreatedAt ?? '')
    if (!isOwn && !(age > olderThanMs)) continue
    if (isOwn) own += 1
    try {
      await gone(
        engineRequest(
          engine,
          { method: 'DELETE', path: `/volumes/${encodeURIComponent(Name)}`, about },
          signal,
        ),
      )
    } catch (error) {
      // A container that is being removed still uses it. The next attempt tries again.
      if (!(error instanceof AppError)) throw error
    }
  }
  return own
}

async function gone(removing: Promise<unknown>): Promise<void> {
  try {
    await removing
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
