// Docker's API never returns a secret's value, so each value is read from a container that mounts it.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { pathInContainer, type SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '../actions/defineAction.ts'
import { removeLeftoverServices, runTemporaryService, type TemporaryService } from './temporaryService.ts'
import { listTasks } from '../docker/api/services.ts'
import { execStream } from '../docker/containerExec.ts'
import type { Engine } from '../docker/engine.ts'
import { list, parseRecord, text } from '../docker/fieldSchemas.ts'
import { HELPER_IMAGE, HELPER_IMAGES } from '../images/helperImage.ts'
import { forEachConcurrent } from '../jobs/forEachConcurrent.ts'
import { waitUntil } from '../jobs/waitUntil.ts'
import { createScratchName, isAbandoned, scratchLabel, scratchLabels } from './scratchContainers.ts'
import { findImage } from './findImage.ts'

/**
 * The image of the temporary service that reads secrets. Never use an application's image here: the
 * application's code would get access to the secrets of other stacks.
 */
export const READER_IMAGE = HELPER_IMAGE
const READER_LIFETIME_SECONDS = 900
const START_TIMEOUT_MS = 120_000
const REQUEST_TIMEOUT_MS = 20_000
const MAX_TASKS_TRIED = 2
const MAX_VALUE_BYTES = 2 ** 20
const PARALLEL_READS = 4

const taskRecord = z.object({
  NodeID: text,
  Status: z.object({ State: text, ContainerStatus: z.object({ ContainerID: text }).nullish() }),
  Spec: z.object({
    ContainerSpec: z
      .object({ Secrets: list(z.object({ SecretID: text, File: z.object({ Name: text }).nullish() })) })
      .nullish(),
  }),
})

type SecretRef = Pick<SwarmObject, 'id' | 'name'>

interface SecretMount {
  readonly secretId: string
  readonly nodeId: string
  readonly containerId: string
  readonly target: string
}

/**
 * Read the secret mounts from the tasks, not from the service spec. During an update, a task can still have
 * an older secret at the same path.
 */
async function listMounts({ engine, signal }: ActionContext): Promise<SecretMount[]> {
  const tasks = await listTasks(engine, signal, { filters: { 'desired-state': ['running'] } })
  return tasks
    .map((raw) => parseRecord(taskRecord, raw, 'the tasks'))
    .filter(({ Status }) => Status.State === 'running')
    .flatMap(({ NodeID, Status, Spec }) =>
      (Spec.ContainerSpec?.Secrets ?? []).map(({ SecretID, File }) => ({
        secretId: SecretID,
        nodeId: NodeID,
        containerId: Status.ContainerStatus?.ContainerID ?? '',
        target: File?.Name ?? '',
      })),
    )
}

/**
 * Reads secret values from running containers, with a temporary service as the fallback.
 * @param warn called if the temporary service cannot be removed. It can also be called after a cancellation.
 * @returns the base64-encoded values by secret ID, and a `problem` if some could not be read
 */
export async function readSecretValues(
  secrets: readonly SecretRef[],
  warn: (message: string) => void,
  context: ActionContext,
) {
  const values = new Map<string, string>()
  const unread = (): SecretRef[] => secrets.filter(({ id }) => !values.has(id))
  const readFrom = (mounts: readonly SecretMount[]): Promise<void> => {
    const byId = Map.groupBy(mounts, ({ secretId }) => secretId)
    return forEachConcurrent(unread(), PARALLEL_READS, async ({ id }) => {
      for (const mount of byId.get(id)?.slice(0, MAX_TASKS_TRIED) ?? []) {
        const value = await readFile(mount, context).catch(() => null)
        context.signal.throwIfAborted()
        if (value === null) continue
        values.set(id, value)
        break
      }
    })
  }
  try {
    if (secrets.length > 0) await readFrom(await listMounts(context))
    if (unread().length > 0) await withReader(unread(), readFrom, warn, context)
    return { values, problem: 'No container returned the secret’s value.' }
  } catch (error) {
    context.signal.throwIfAborted()
    return { values, problem: errorMessage(error) }
  }
}

/**
 * Reads a secret by running `cat` in the container, because Docker's archive API cannot read mounted secrets.
 */
async function readFile(
  { nodeId, containerId, target }: SecretMount,
  context: ActionContext,
): Promise<string | null> {
  const signal = withTimeout(context.signal, REQUEST_TIMEOUT_MS)
  const engine = await (await context.tools.nodeHost(nodeId, signal)).engine(signal)
  const command = ['cat', pathInContainer('secret', { target, mode: 0 })]
  const output = execStream(engine, containerId, command, { signal, user: '0' })
  let value = Buffer.alloc(0)
  while (value.length <= MAX_VALUE_BYTES) {
    const next = await output.next()
    if (next.done === true) return next.value.code === 0 && value.length > 0 ? value.toString('base64') : null
    value = Buffer.concat([value, next.value])
  }
  await output.return({ code: null, stderr: '' })
  return null
}

/**
 * Mounts the secrets in a temporary service to read them. This works even if a secret is unused, its service
 * is stopped, or the service's image has no `cat`.
 */
async function withReader(
  secrets: readonly SecretRef[],
  read: (mounts: readonly SecretMount[]) => Promise<void>,
  warn: (message: string) => void,
  context: ActionContext,
): Promise<void> {
  const { engine, tools, signal } = context
  await removeAbandonedReaders(engine, signal)
  const { nodes, info } = await tools.clusterState(signal)
  const usable = [...nodes.values()].filter(
    ({ state, availability, os }) => state === 'ready' && availability === 'active' && os === 'linux',
  )
  const node =
    usable.find(({ id }) => id === info?.nodeId) ?? usable.find(({ role }) => role === 'manager') ?? usable[0]
  if (node === undefined)
    throw new AppError('engine.conflict', 'No active node can run the temporary service that reads secrets.')
  const name = createScratchName()
  const loaded = await Promise.all(HELPER_IMAGES.map((image) => findImage(image, [node.id], context)))
  const ContainerSpec = {
    // Use the image ID if the node already has the image. Swarm then skips the pull, so no internet access is
    // needed.
    Image: loaded.find((image) => image !== null)?.Id ?? READER_IMAGE,
    Command: ['sleep', String(READER_LIFETIME_SECONDS)],
    StopSignal: 'SIGKILL',
    Healthcheck: { Test: ['NONE'] },
    Secrets: secrets.map((each) => ({
      SecretID: each.id,
      SecretName: each.name,
      File: { Name: each.id, UID: '0', GID: '0', Mode: 0o400 },
    })),
  }
  const spec = {
    Name: name,
    Labels: scratchLabels(),
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec,
      RestartPolicy: { Condition: 'none' },
      Placement: { Constraints: [`node.id==${node.id}`] },
    },
  }
  const readFromService = async (service: TemporaryService): Promise<void> => {
    const [task] = await waitUntil({
      read: () => service.readTasks(),
      isDone: (tasks) => tasks.some(({ state }) => ['running', 'failed', 'rejected'].includes(state)),
      intervalMs: 500,
      timeoutMs: START_TIMEOUT_MS,
      signal,
    })
    if (task?.state !== 'running')
      throw new AppError(
        'engine.failed',
        `${READER_IMAGE} did not start on ${node.hostname}: ${task?.error ?? 'timed out'}.`,
      )
    const containerId = task.containerId ?? ''
    await read(secrets.map(({ id }) => ({ secretId: id, nodeId: node.id, containerId, target: id })))
  }
  const onRemoveError = (error: unknown): void => {
    const reason = errorMessage(error).replace(/\.$/, '')
    warn(
      `The temporary service that reads secrets could not be removed: ${reason}. Run \`docker service rm ${name}\` on a manager`,
    )
  }
  const options = {
    engine,
    spec,
    about: `service ${name}`,
    createTimeoutMs: REQUEST_TIMEOUT_MS,
    onRemoveError,
  }
  await runTemporaryService(options, readFromService, signal)
}

/** Removes the temporary services that a Swarmdeck process left behind when it exited. */
export const removeAbandonedReaders = (engine: Engine, signal: AbortSignal): Promise<void> =>
  removeLeftoverServices(
    engine,
    {
      label: scratchLabel,
      about: 'temporary services',
      isLeftover: (createdAt, labels) => scratchLabel in labels && isAbandoned(labels, createdAt),
    },
    signal,
  )
