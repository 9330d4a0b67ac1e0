// Runs a service for the duration of one piece of work, and removes it however that work ends.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { withPath } from '#shared/util/json.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import { runToEnd } from '../actions/steps.ts'
import type { ReadOptions } from '../docker/api/request.ts'
import { createService, listServices, listTasks, removeService } from '../docker/api/services.ts'
import type { Engine } from '../docker/engine.ts'
import { labelMap, list, parseRecord, text } from '../docker/fieldSchemas.ts'
import { finishRequest } from '../docker/finishRequestAfterAbort.ts'
import { orNull } from '../docker/notFound.ts'
import { readLogTail } from '../logs/readLogTail.ts'
import { normalizeTask } from '../state/records/taskRecord.ts'

const REMOVE_TIMEOUT_MS = 20_000
const MAX_OUTPUT_LINES = 2000

const serviceRecord = z.object({
  ID: z.string(),
  CreatedAt: text,
  Spec: z.object({ Name: text, Labels: labelMap }),
})
const taskNetworks = z.object({
  NetworksAttachments: list(
    z.object({ Network: z.object({ ID: text }).nullish(), Addresses: list(z.string()) }),
  ),
})
const template = z.looseObject({
  ContainerSpec: z.looseObject({}),
  Networks: z.array(z.looseObject({ Target: z.string() })).nullish(),
  Placement: z.looseObject({}).nullish(),
})

export type TemporarySpec = Readonly<Record<string, unknown>> & { readonly Name: string }

export interface TemporaryServiceOptions {
  /** Pass a function if the work may outlast the connection. */
  readonly engine: Engine | ((signal: AbortSignal) => Promise<Engine>)
  readonly spec: TemporarySpec
  /** Names the service in error messages. */
  readonly about: string
  readonly registryAuth?: string | undefined
  readonly createTimeoutMs?: number
  /** By default, the cluster state omits the service, so it affects no list, count or alert. */
  readonly isListed?: boolean
  /** Called if the service may still exist. If omitted, a failure to remove a created service is thrown. */
  readonly onRemoveError?: (error: unknown) => void
}

export interface TemporaryTask extends Task {
  /** The task's IP address by network ID. */
  readonly addresses: ReadonlyMap<string, string | undefined>
}

export interface TemporaryService {
  readonly readTasks: (options?: ReadOptions) => Promise<TemporaryTask[]>
  /** Returns the last lines of one task or of all tasks, or no lines if the log cannot be read. */
  readonly readOutput: (taskId?: string) => Promise<string[]>
}

/** Runs a shell command once with a service's TaskTemplate. It has no aliases, so it gets none of the service's traffic. */
export function createJobSpec(job: { name: string; command: string; template: unknown }): TemporarySpec {
  const {
    ContainerSpec: container,
    Networks: networks,
    Placement: placement,
    ...rest
  } = template.parse(job.template)
  return {
    Name: job.name,
    Labels: {},
    TaskTemplate: {
      ...rest,
      ContainerSpec: {
        ...container,
        Command: ['/bin/sh', '-c', job.command],
        Args: [],
        Healthcheck: { Test: ['NONE'] },
      },
      Placement: { ...placement, MaxReplicas: 0 },
      Networks: (networks ?? []).map(({ Target }) => ({ Target })),
      RestartPolicy: { Condition: 'none' },
    },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
  }
}

export const runTemporaryService = <T>(
  options: TemporaryServiceOptions,
  work: (service: TemporaryService) => Promise<T>,
  signal: AbortSignal,
): Promise<T> => runToEnd(runTemporaryServiceWithProgress(options, work, signal))

/** Yields the progress of `work`. Also removes the service if the consumer stops iterating. */
export async function* runTemporaryServiceWithProgress<T, Progress>(
  options: TemporaryServiceOptions,
  work: (service: TemporaryService) => Promise<T> | AsyncGenerator<Progress, T>,
  signal: AbortSignal,
): AsyncGenerator<Progress, T> {
  const id = await create(options, signal)
  const service: TemporaryService = {
    readTasks: async (readOptions) => {
      const engine = await getEngine(options, signal)
      const tasks = await listTasks(engine, signal, { ...readOptions, filters: { service: [id] } })
      return tasks.flatMap((raw) => toTask(raw) ?? [])
    },
    readOutput: async (taskId) => {
      const source = { kind: taskId === undefined ? 'service' : 'task', id: taskId ?? id } as const
      return readLogTail(await getEngine(options, signal), source, MAX_OUTPUT_LINES, signal)
    },
  }
  try {
    const running = work(service)
    return Symbol.asyncIterator in running ? yield* running : await running
  } finally {
    await remove(options, id).catch(options.onRemoveError)
  }
}

/**
 * If the response is lost, Docker may still have created the service, so it is removed by name. This happens
 * only if the name was free, because a service that already had the name belongs to another run or to the user.
 */
async function create(options: TemporaryServiceOptions, signal: AbortSignal): Promise<string> {
  const { spec, about, registryAuth, createTimeoutMs, onRemoveError = () => {} } = options
  const engine = await getEngine(options, signal)
  const similar = await listServices(engine, signal, { filters: { name: [spec.Name] } })
  const isNameFree = similar.every((raw) => parseRecord(serviceRecord, raw, about).Spec.Name !== spec.Name)
  try {
    const { id } = await finishRequest(signal, (limit) => {
      const deadline = createTimeoutMs === undefined ? limit : withTimeout(limit, createTimeoutMs)
      const body = options.isListed ? spec : withPath(spec, ['Labels', TEMPORARY_LABEL], 'true')
      return createService(engine, body, deadline, { about, registryAuth })
    })
    return id
  } catch (error) {
    const isConflict = error instanceof AppError && error.code === 'engine.conflict'
    if (isNameFree && !isConflict) await remove(options, spec.Name).catch(onRemoveError)
    throw error
  }
}

async function remove(options: TemporaryServiceOptions, reference: string): Promise<void> {
  const signal = abortAfter(REMOVE_TIMEOUT_MS)
  await orNull(removeService(await getEngine(options, signal), reference, signal, { about: options.about }))
}

const getEngine = async ({ engine }: TemporaryServiceOptions, signal: AbortSignal): Promise<Engine> =>
  typeof engine === 'function' ? engine(signal) : engine

function toTask(raw: unknown): TemporaryTask | null {
  const task = normalizeTask(raw, { service: () => undefined, nodeName: () => undefined })
  const addresses = new Map(
    parseRecord(taskNetworks, raw, 'a task').NetworksAttachments.map(({ Network, Addresses }) => [
      Network?.ID ?? '',
      Addresses[0]?.split('/')[0],
    ]),
  )
  return task && { ...task, addresses }
}

/**
 * Removes the temporary services that an earlier run left behind, for example because Swarmdeck exited.
 * @param label `key` or `key=value`
 */
export async function removeLeftoverServices(
  engine: Engine,
  {
    label,
    isLeftover = () => true,
    ...options
  }: ReadOptions & {
    readonly label: string
    readonly about: string
    readonly isLeftover?: (createdAt: string, labels: Readonly<Record<string, string>>) => boolean
  },
  signal: AbortSignal,
): Promise<void> {
  const { about } = options
  for (const raw of await listServices(engine, signal, { ...options, filters: { label: [label] } })) {
    const { ID, CreatedAt, Spec } = parseRecord(serviceRecord, raw, about)
    if (isLeftover(CreatedAt, Spec.Labels)) await orNull(removeService(engine, ID, signal, { about }))
  }
}
