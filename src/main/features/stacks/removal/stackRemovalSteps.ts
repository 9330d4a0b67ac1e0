import { AppError } from '#shared/errors.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { getRemovalStatus } from '#core/actions/watchRemoval.ts'
import { onNodes } from '#core/actions/taskProblems.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { removeVolume as removeDockerVolume } from '#core/docker/api/volumes.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { assertNotMounted, listVolumeContainers } from '../../storage/index.ts'
import { runBatch } from '#core/actions/runBatch.ts'
import { removeObject } from '../deploy/applyObjects.ts'
import type { ObjectInUse } from './planStackRemoval.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { pollAttempts, retry } from '#core/jobs/waitUntil.ts'
import { removePassiveFileHelpers } from '#core/containers/fileHelpers.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'

/** Collects results for the final message, which is also shown if the removal is stopped early. */
export interface RemovalReport {
  readonly removed: string[]
  /** Describes each object that is still in use, such as `secret shop_key, which mail_web uses`. */
  readonly inUse: string[]
}

type Removable = { readonly id: string; readonly name: string }
type Kind = 'service' | 'network' | 'secret' | 'config'

/** Removes objects in parallel. An object that is in use does not block the others. */
export function removeObjectsStep(
  kind: Kind,
  objects: readonly Removable[],
  usedByOthers: readonly ObjectInUse[],
  report: RemovalReport,
): Step {
  return {
    title: `Remove ${pluralize(objects.length, kind)}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const inUse = new Map<string, string>()
      const done = yield* retryRequest(tools, signal, (engine, requestSignal) => {
        inUse.clear()
        return forEachConcurrent(objects, 6, async ({ id, name }) => {
          const error = await removeObject(engine, kind, id, name, requestSignal).then(
            () => null,
            rethrowUnlessInUse,
          )
          if (error !== null) inUse.set(id, describeInUse(`${kind} ${name}`, id, usedByOthers, error))
        })
      })
      if (done === null) return { state: 'stopped' }
      const removed = objects.filter(({ id }) => !inUse.has(id))
      if (removed.length > 0) report.removed.push(pluralize(removed.length, kind))
      return outcomeOf(removed, [...inUse.values()], report)
    },
  }
}

/** Names the services that still use an object. If none are known, quotes Docker's error message instead. */
function describeInUse(
  label: string,
  id: string,
  usedByOthers: readonly ObjectInUse[],
  error: AppError,
): string {
  const users = usedByOthers.find((each) => each.id === id)?.users ?? []
  if (users.length === 0) return `${label} (${error.message.replace(/\.$/, '')})`
  return `${label} (used by ${formatList(users)})`
}

function outcomeOf(
  removed: readonly Removable[],
  remaining: readonly string[],
  report: RemovalReport,
): Outcome {
  if (remaining.length === 0) {
    const names = removed.map(({ name }) => name)
    return { state: 'done', detail: formatList(names, 8) }
  }
  report.inUse.push(...remaining)
  const detail = `In use: ${remaining.join('; ')}`
  const error = new AppError('engine.conflict', 'Part of this stack is still in use.', {
    hint: 'Detach the remaining objects from the services and containers that use them. Then remove the stack again, or remove each object separately.',
  })
  return { state: 'failed', detail, error }
}

/**
 * Waits for the tasks of the removed services to stop. The services no longer exist, so the tasks are found
 * by their stack label.
 */
export function waitForTasksStep(
  stack: string,
  services: ReadonlyArray<{ readonly id: string }>,
  result?: string,
): Step {
  const ids = new Set(services.map(({ id }) => id))
  return {
    title: 'Wait for tasks to stop',
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      let total = 0
      const status = yield* watch(tools, signal, {
        resume: () => {},
        poll: async (engine, nodes, each): Promise<PollStatus> => {
          const tasks = await readTasks(engine, { label: [`${STACK_LABEL}=${stack}`] }, each, {
            service: () => undefined,
            nodeName: (id) => nodes.get(id)?.hostname,
          })
          const active = tasks.filter(
            ({ serviceId, phase }) =>
              ids.has(serviceId) && (phase === 'running' || phase === 'starting' || phase === 'stopping'),
          )
          const remainingTasks = active.filter(
            ({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down',
          )
          total = Math.max(total, remainingTasks.length)
          return getRemovalStatus(
            remainingTasks.length,
            total,
            active.length - remainingTasks.length,
            onNodes(remainingTasks, nodes),
            result,
          )
        },
      })
      if (status === null) return { state: 'stopped' }
      return { state: 'done', detail: status.detail }
    },
  }
}

/** How long to retry removing networks. A network stays in use for a while after its last task stops. */
const NETWORK_TIMEOUT_MS = 90_000
const RETRY_INTERVAL_MS = 1000

/**
 * Creates a step that removes the networks, retrying any that are still in use. A network that a service
 * outside the stack uses is not retried.
 */
export function removeNetworksStep(
  networks: readonly Removable[],
  usedByOthers: readonly ObjectInUse[],
  report: RemovalReport,
): Step {
  return {
    title: `Remove ${pluralize(networks.length, 'network')}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      // All networks share one timeout.
      const startedAt = Date.now()
      const removed: Removable[] = []
      const remaining: string[] = []
      for (const network of networks) {
        const { id, name } = network
        const isUsedByOthers = usedByOthers.some((each) => each.id === id)
        const schedule = { intervalMs: RETRY_INTERVAL_MS, signal, startedAt, attemptAfterAbort: true }
        for await (const attempt of pollAttempts(schedule)) {
          // Catch the "in use" error here. Otherwise `retryRequest` would retry it as a temporary Docker
          // failure.
          const done = yield* retryRequest(tools, signal, (engine, requestSignal) =>
            removeObject(engine, 'network', id, name, requestSignal).then(() => null, rethrowUnlessInUse),
          )
          if (done === null) return { state: 'stopped' }
          const { value: inUse } = done
          if (inUse === null) {
            report.removed.push(`network ${name}`)
            removed.push(network)
            break
          }
          if (isUsedByOthers || attempt.elapsedMs() > NETWORK_TIMEOUT_MS) {
            remaining.push(describeInUse(`network ${name}`, id, usedByOthers, inUse))
            break
          }
          yield { detail: `${name} is still in use` }
        }
      }
      const releaseSchedule = { intervalMs: RETRY_INTERVAL_MS / 4, signal, attemptAfterAbort: true }
      for await (const attempt of pollAttempts(releaseSchedule)) {
        if (removed.length === 0 || attempt.elapsedMs() >= NETWORK_RELEASE_TIMEOUT_MS) break
        const listResult = yield* retryRequest(tools, signal, (engine, requestSignal) =>
          isAnyNetworkListed(engine, removed, requestSignal),
        )
        if (listResult === null) return { state: 'stopped' }
        if (!listResult.value) break
        yield { detail: 'Waiting for Docker to release the networks' }
      }
      return outcomeOf(removed, remaining, report)
    },
  }
}

/**
 * How long to wait for Docker to stop listing a removed network. Until then, the network's name cannot be
 * reused.
 */
const NETWORK_RELEASE_TIMEOUT_MS = 20_000

async function isAnyNetworkListed(
  engine: Engine,
  networks: readonly Removable[],
  signal: AbortSignal,
): Promise<boolean> {
  const filters = { id: networks.map(({ id }) => id) }
  return (await listRawNetworks(engine, signal, { filters, noTimeout: true })).length > 0
}

const isInUse = (error: unknown): error is AppError =>
  error instanceof AppError && /in use|active endpoints|has active/i.test(error.message)

function rethrowUnlessInUse(error: unknown): AppError {
  if (isInUse(error)) return error
  throw error
}

/**
 * How long to retry removing a volume. A volume stays in use until Docker has finished removing the
 * containers that mount it.
 */
const VOLUME_TIMEOUT_MS = 30_000

export interface VolumeToRemove {
  /** The node ID. */
  readonly node: string
  readonly hostname: string
  readonly name: string
}

/**
 * Removes each volume from its node, and continues after a failure. A volume is not removed if another
 * service mounts it. Swarmdeck checks this itself, because Docker protects a volume only while a container on
 * that node uses it.
 */
export function removeVolumesStep(
  volumes: readonly VolumeToRemove[],
  deps: Pick<ActionTools, 'nodeHost'>,
  report: RemovalReport,
): Step {
  const titleOf = ({ name, hostname }: VolumeToRemove): string => `Remove volume ${name} on ${hostname}`
  const [only] = volumes
  return {
    title:
      only !== undefined && volumes.length === 1
        ? titleOf(only)
        : `Remove ${pluralize(volumes.length, 'volume')}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const removals = volumes.map((volume) => ({
        title: titleOf(volume),
        run: async (stepSignal: AbortSignal) => {
          const manager = await tools.engine(stepSignal)
          await assertNotMounted(manager, [volume.name], withTimeout(stepSignal, VOLUME_TIMEOUT_MS))
          return removeVolume(volume, deps, report, stepSignal)
        },
      }))
      const summarize = (done: number, all: number): string =>
        `Removed ${done} of ${pluralize(all, 'volume')}`
      let lastDetail = ''
      for await (const { state, detail, progress, log } of runBatch(removals, summarize, tools, signal)) {
        yield { detail, progress, log }
        if (state === 'stopped') return { state: 'stopped' }
        lastDetail = detail
      }
      return { state: 'done', detail: lastDetail }
    },
  }
}

async function removeVolume(
  { node, hostname, name }: VolumeToRemove,
  deps: Pick<ActionTools, 'nodeHost'>,
  report: RemovalReport,
  signal: AbortSignal,
): Promise<{ readonly state: 'done' | 'skipped'; readonly detail: string }> {
  const remove = async (): Promise<void> => {
    const requestSignal = withTimeout(signal, VOLUME_TIMEOUT_MS)
    const engine = await (await deps.nodeHost(node, requestSignal)).engine(requestSignal)
    await removeDockerVolume(engine, name, requestSignal).catch(async (error: unknown) => {
      if (!isInUse(error)) throw error
      await assertNoStandaloneUser(engine, name, requestSignal)
      await removePassiveFileHelpers(engine, { volume: [name] }, requestSignal)
      throw error
    })
  }
  try {
    await retry(remove, {
      isRetryable: isInUse,
      intervalMs: RETRY_INTERVAL_MS,
      timeoutMs: VOLUME_TIMEOUT_MS,
      signal,
      attemptAfterAbort: true,
    })
  } catch (error) {
    if (!isNotFound(error)) throw error
    return { state: 'done', detail: 'Already removed' }
  }
  report.removed.push(`volume ${name} on ${hostname}`)
  return { state: 'done', detail: 'The volume and its data were removed' }
}

/** Unlike the containers of removed tasks, a standalone container does not go away, so a retry cannot succeed. */
async function assertNoStandaloneUser(engine: Engine, name: string, signal: AbortSignal): Promise<void> {
  const user = (await listVolumeContainers(engine, name, signal)).find(
    (each) => !each.task && each.isRemoving !== true && !isScratch(each),
  )
  if (user !== undefined)
    throw new AppError('volume.inUse', `${name} cannot be removed: the container ${user.name} uses it.`, {
      hint: 'If you no longer need the data, remove that container and then the volume.',
    })
}
