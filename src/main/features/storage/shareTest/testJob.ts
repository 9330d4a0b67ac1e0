// The short-lived global jobs of a share's test: made, looked at, their output read, removed.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { askStream } from '../../../core/docker/ask.ts'
import { list, listOf, parseRecord, text } from '../../../core/docker/fields.ts'

/** Services, containers and volumes of a test bear it, so that what a cut test left is found. Its value is the test's id. */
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
  /** Nodes that are left out, by id. */
  readonly without: readonly string[]
  /** A volume of this name with these options at this path; without it the container is in the node's own network. */
  readonly volume: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    readonly target: string
    readonly readOnly: boolean
  } | null
  readonly registryAuth: string | null
}

/** POST /services/create in mode global-job (API 1.41), never started a second time. @returns its id */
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
                    // What the image has at that path must not be copied into the share.
                    NoCopy: true,
                    Labels: labels,
                    DriverConfig: { Name: 'local', Options: volume.options },
                  },
                },
              ],
            }),
      },
      RestartPolicy: { Condition: 'none' },
      // One whose output can be read, whatever the nodes' usual one is.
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
      about: 'the share’s test',
    },
    signal,
  )
  return parseRecord(created, answer, 'the share’s test').ID
}

/** GET /tasks of one job, the newest of each node. */
export async function jobTasks(engine: Engine, serviceId: string, signal: AbortSignal): Promise<JobTask[]> {
  const about = 'the tasks of the share’s test'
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

/** Whether nothing more comes of it. */
export const hasEnded = ({ state }: JobTask): boolean =>
  ['complete', 'failed', 'rejected', 'shutdown', 'orphaned', 'remove'].includes(state)

const logMs = 10_000
const mostKept = 64 * 1024

/** GET /tasks/{id}/logs, all of it; what is there by the time limit where the node does not end it. */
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
        about: 'the output of the share’s test',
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

/** Each frame is 8 bytes (stream, three zeros, length) and its text. */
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

/** Removes the jobs of one test, or of all that are older than `olderThanMs` milliseconds. GET and DELETE /services. */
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
      about: 'tests of shares',
    },
    signal,
  )
  for (const raw of listOf(answer, 'the services')) {
    const { ID, CreatedAt } = parseRecord(listed, raw, 'a service')
    if ('olderThanMs' in which && Date.now() - Date.parse(CreatedAt) < which.olderThanMs) continue
    await gone(
      engineRequest(engine, { method: 'DELETE', path: `/services/${ID}`, about: 'the share’s test' }, signal),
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
 * Removes the containers and volumes of tests on one node: of this test, and of others that were cut off longer ago than
 * `olderThanMs`. @returns how many of this test were found, removed or not: nothing is left once a look finds none
 */
export async function removeRemains(
  engine: Engine,
  testId: string,
  olderThanMs: number,
  signal: AbortSignal,
): Promise<number> {
  const about = 'what a share’s test left'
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
      // A container on its way out has it still; the next look finds it again.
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
