// Recognizes and removes helper containers. A label identifies the Swarmdeck process that created each one, which
// allows cleanup after a crash.
import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '../docker/engine.ts'
import { labelMap, list, parseRecord, text, numberOrZero } from '../docker/fieldSchemas.ts'
import { listContainers, controlContainer, deleteContainer } from '../docker/api/containers.ts'
import { isNotFound, orNull } from '../docker/notFound.ts'
import type { Host } from '../hosts/host.ts'
import { hasInstanceExited, createInstanceId } from '../store/processInstance.ts'

/** On every helper. The value is its purpose. */
export const HELPER_LABEL = 'swarmdeck.helper'
export const scratchLabel = 'swarmdeck.backup-scratch'
/** On a backup's helper. Its value lists the containers that the backup paused, by ID. */
export const pausedLabel = 'swarmdeck.backup-paused'
/** Marks containers that must run to completion, even if the process that started them has exited. */
export const uninterruptibleLabel = 'swarmdeck.backup-uninterruptible'
const currentProcess = createInstanceId()

export const scratchLabels = (): Record<string, string> => ({
  [scratchLabel]: `${hostname()} ${currentProcess}`,
})

type DataPurpose = 'backup' | 'move' | 'folder' | 'fill' | 'keep' | 'copy' | 'script' | 'files'
export type HelperPurpose = DataPurpose | 'check' | 'probe' | 'debug'

export const MOVE_HELPER_PREFIX = 'swarmdeck-move-'
export const createScratchName = (purpose: HelperPurpose = 'backup'): string =>
  `swarmdeck-${purpose}-${randomBytes(6).toString('hex')}`
/** Whether the container is a helper that does not count as a user of the data that it mounts. */
export const isScratch = ({ name }: { readonly name: string }): boolean =>
  /^swarmdeck-(?:backup|move|folder)-/.test(name)

const containerRecord = z.object({
  Id: z.string(),
  Names: list(z.string()),
  Created: numberOrZero,
  State: text,
  Labels: labelMap,
})

/** Whether the process that created a container or volume with these labels is gone. */
export function isAbandoned(labels: Readonly<Record<string, string>>, createdAt: string): boolean {
  const [host = '', ...instanceIdParts] = (labels[scratchLabel] ?? '').split(' ')
  // The PID of a process on another machine cannot be checked, so rely on the age of the container or volume.
  const isAlive = host === hostname() ? undefined : () => true
  return hasInstanceExited({ program: instanceIdParts.join(' '), at: createdAt }, currentProcess, isAlive)
}

/** Force-removes a container and its anonymous volumes. Succeeds if the container no longer exists. */
export async function removeContainer(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  await orNull(deleteContainer(engine, id, signal, { force: true, v: true, about: 'a helper container' }))
}

/** The names or IDs of this process's containers that could not be removed. */
const unremoved = new Set<string>()

/** Never throws. If the node does not respond, the next `cleanUpScratch` removes the container. */
export async function removeScratch(
  host: Pick<Host, 'engine'>,
  container: string,
  timeoutMs = 20_000,
): Promise<void> {
  const signal = abortAfter(timeoutMs)
  try {
    await removeContainer(await host.engine(signal), container, signal)
    unremoved.delete(container)
  } catch {
    unremoved.add(container)
  }
}

/**
 * Cleans up after Swarmdeck processes that have exited. Removes their temporary containers, and unpauses any
 * containers that they left paused.
 */
export async function cleanUpScratch(
  engine: Engine,
  signal: AbortSignal,
  only?: HelperPurpose,
): Promise<void> {
  const subject = 'leftover helper containers'
  const label = [scratchLabel, ...(only ? [`${HELPER_LABEL}=${only}`] : [])]
  for (const raw of await listContainers(engine, signal, { all: true, filters: { label }, about: subject })) {
    const { Id, Names, Created, State, Labels } = parseRecord(containerRecord, raw, subject)
    if ([Id, ...Names.map((name) => name.slice(1))].some((each) => unremoved.delete(each))) {
      await removeScratch({ engine: async () => engine }, Id)
      continue
    }
    if (!isAbandoned(Labels, new Date(Created * 1000).toISOString())) continue
    if (State === 'running' && uninterruptibleLabel in Labels) continue
    for (const id of (Labels[pausedLabel] ?? '').split(' ').filter(Boolean))
      await unpauseContainer(engine, id, signal)
    // Another cleanup may be removing it, or its share may be dead. Neither must fail the caller.
    await removeScratch({ engine: async () => engine }, Id)
  }
}

const setPauseState = async (engine: Engine, id: string, verb: 'pause' | 'unpause', signal: AbortSignal) => {
  try {
    await controlContainer(engine, id, verb, signal, { about: 'a container' })
  } catch (error) {
    // Ignore the error if the container has exited or, after a retry, is already in the requested state.
    const isDone =
      error instanceof AppError && /is (?:already|not) paused|is not running/i.test(error.message)
    if (!isDone && !isNotFound(error)) throw error
  }
}
/** Docker freezes the container's processes and suspends its health checks. */
export const pauseContainer = (engine: Engine, id: string, signal: AbortSignal) =>
  setPauseState(engine, id, 'pause', signal)
export const unpauseContainer = (engine: Engine, id: string, signal: AbortSignal) =>
  setPauseState(engine, id, 'unpause', signal)
export const unpauseCommand = (containers: ReadonlyArray<{ readonly id: string }>): string =>
  `docker unpause ${containers.map(({ id }) => id.slice(0, 12)).join(' ')}`
