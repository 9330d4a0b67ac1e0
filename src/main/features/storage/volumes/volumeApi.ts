// Engine API calls that inspect, create and remove a volume on one node.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { finishRequest } from '#core/docker/finishRequestAfterAbort.ts'
import { inspectTask } from '#core/docker/api/services.ts'
import { listContainers, inspectContainer, deleteContainer } from '#core/docker/api/containers.ts'
import { isNotFound, orNull } from '#core/docker/notFound.ts'
import {
  inspectRawVolume,
  createVolume as createDockerVolume,
  removeVolume as removeDockerVolume,
} from '#core/docker/api/volumes.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import { pause } from '#shared/util/pause.ts'
import { cleanPath, isHostPath } from '#shared/storage/hostPaths.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { listBoundVolumes, usesPath } from '../mounts/hostMounts.ts'
import { isPassiveFileHelper, removePassiveFileHelpers } from '#core/containers/fileHelpers.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'

/** Returns the engine of a manager. */
export type GetManager = (signal: AbortSignal) => Promise<Engine>

export interface VolumeSpec {
  readonly name: string
  readonly driver: string
  /** The driver options. If the volume is a share with a password, they contain that password in plain text. */
  readonly options: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

export const volumeRecord = z.object({
  Name: z.string(),
  Driver: text,
  Mountpoint: z.string().optional(),
  Labels: z.record(z.string(), z.string()).nullish(),
  Options: z
    .record(z.string(), z.string())
    .nullish()
    .transform((value) => value ?? {}),
})

/** Returns null if the volume does not exist. */
export async function inspectVolume(
  engine: Engine,
  name: string,
  signal: AbortSignal,
): Promise<z.infer<typeof volumeRecord> | null> {
  const raw = await orNull(inspectRawVolume(engine, name, signal, { noTimeout: true }))
  return raw === null ? null : parseRecord(volumeRecord, raw, `volume ${name}`)
}

export const isSameVolume = (existing: z.infer<typeof volumeRecord>, spec: VolumeSpec): boolean =>
  existing.Driver === spec.driver &&
  Object.keys({ ...existing.Options, ...spec.options }).every(
    (key) => existing.Options[key] === spec.options[key],
  )

/**
 * Creates the volume, or returns false if an identical volume exists. Throws AppError `object.name` if the
 * volume exists with different options. Docker itself would report success in that case.
 */
export async function createVolume(engine: Engine, spec: VolumeSpec, signal: AbortSignal): Promise<boolean> {
  const existing = await inspectVolume(engine, spec.name, signal)
  if (existing !== null) {
    if (isSameVolume(existing, spec)) return false
    throw new AppError('object.name', `A volume named ${spec.name} already exists with different options.`, {
      hint: 'Choose another name, or migrate the existing volume.',
    })
  }
  const body = { Name: spec.name, Driver: spec.driver, DriverOpts: spec.options, Labels: spec.labels }
  await finishRequest(signal, (requestSignal) => createDockerVolume(engine, body, requestSignal))
  return true
}

const container = z.object({
  Id: z.string(),
  Names: z
    .array(z.string())
    .nullish()
    .transform((names) => names ?? []),
  State: text,
  ImageID: text,
  Labels: z.record(z.string(), z.string()).nullish(),
  Mounts: list(z.object({ Type: text, Name: text, Source: text, RW: z.boolean().nullish() })),
})
export interface VolumeContainer {
  readonly id: string
  readonly name: string
  readonly imageId: string
  /** True if the container is running, or was just created and is about to start. */
  readonly running: boolean
  /**
   * True if Docker is removing the exited container. The container still counts as `running`, because it
   * uses the volume until it is gone.
   */
  readonly isRemoving?: boolean
  readonly isPaused?: boolean
  /**
   * True if the container runs a Swarm task or copies a volume. Such containers are never restarted after
   * they exit.
   */
  readonly task: boolean
  /** True if Swarmdeck created the container to copy a volume. */
  readonly copy: boolean
  /** True if the container cannot write to the host path. Absent for volumes. */
  readonly readOnly?: boolean
}

const containerState = z.object({
  State: z.object({ Status: text, ExitCode: z.number().nullish(), Error: text }),
})

/**
 * A container that copies a volume must start within this time after it is created. If it does not, the
 * process that created it is assumed to have crashed.
 */
const START_GRACE_MS = 3000

/**
 * Checks a container in the `created` state. Returns true if it failed to start or the process that
 * created it has crashed.
 */
async function willNeverStart(
  engine: Engine,
  id: string,
  isCopy: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const subject = 'a created container'
  const readState = async (): Promise<z.infer<typeof containerState>['State']> =>
    parseRecord(
      containerState,
      await inspectContainer(engine, id, signal, { about: subject, noTimeout: true }),
      subject,
    ).State
  try {
    const { ExitCode, Error: startError } = await readState()
    if ((ExitCode ?? 0) !== 0 || startError !== '') return true
    if (!isCopy) return false
    await pause(START_GRACE_MS, signal)
    return (await readState()).Status === 'created'
  } catch (error) {
    // The container was removed after it was listed.
    if (isNotFound(error)) return true
    throw error
  }
}

const taskRecord = z.object({ Status: z.object({ State: text }) })
const ENDED_TASK_STATES = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned'])

async function hasTaskEnded(manager: Engine, id: string, signal: AbortSignal): Promise<boolean> {
  const task = await orNull(inspectTask(manager, id, signal, { about: 'a task', noTimeout: true }))
  return task === null || ENDED_TASK_STATES.has(parseRecord(taskRecord, task, 'a task').Status.State)
}

/**
 * @param volume a volume name, or a host path. For a path, containers with overlapping mounts count too.
 * @param manager needed to recognize the container of a task that Swarm shut down before its start. Docker keeps
 * that container in the state `created`.
 */
export async function listVolumeContainers(
  engine: Engine,
  volume: string,
  signal: AbortSignal,
  manager?: GetManager,
): Promise<VolumeContainer[]> {
  const subject = `the containers that use volume ${volume}`
  const filters = isHostPath(volume) ? undefined : { volume: [volume] }
  const response = await listContainers(engine, signal, {
    all: true,
    filters,
    about: subject,
    noTimeout: true,
  })
  const boundVolumes = isHostPath(volume) ? await listBoundVolumes(engine, signal) : null
  const containers = response.flatMap((raw) => {
    if (isPassiveFileHelper(raw)) return []
    const record = parseRecord(container, raw, subject)
    if (boundVolumes === null) return { ...record, access: {} }
    const mounts = record.Mounts.filter(({ Type, Name, Source, RW }) => {
      const path = Type === 'bind' ? cleanPath(Source) : boundVolumes.get(Name)
      return path !== undefined && usesPath(volume, { path, readOnly: RW === false })
    })
    return mounts.length === 0
      ? []
      : { ...record, access: { readOnly: mounts.every(({ RW }) => RW === false) } }
  })
  return Promise.all(
    containers.map(async ({ Id, Names, State, ImageID, Labels, access }) => {
      const copy = Labels?.[copyLabel] !== undefined
      const taskId = Labels?.[TASK_ID_LABEL]
      const name = (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '')
      // Inspecting a backup's container blocks while Docker reads its files, even for a client that is gone.
      const isBackup = !copy && isScratch({ name })
      const hasExited =
        State === 'created' && !isBackup
          ? (await willNeverStart(engine, Id, copy, signal)) ||
            (manager !== undefined &&
              taskId !== undefined &&
              (await hasTaskEnded(await manager(signal), taskId, signal)))
          : ['exited', 'dead'].includes(State)
      return {
        id: Id,
        name,
        imageId: ImageID,
        running: !hasExited,
        ...(State === 'removing' && { isRemoving: true }),
        ...(State === 'paused' && { isPaused: true }),
        task: taskId !== undefined || copy,
        copy,
        ...access,
      }
    }),
  )
}

/**
 * Returns false if the volume was already gone. Throws AppError `volume.inUse` if containers use the volume, and lists
 * them in the error.
 * @param removeStopped if true, first removes the stopped task containers that use the volume. This
 * deletes their logs.
 * @param manager see `listVolumeContainers`
 */
export async function removeVolume(
  engine: Engine,
  name: string,
  removeStopped: boolean,
  signal: AbortSignal,
  manager?: GetManager,
): Promise<boolean> {
  const containers = await listVolumeContainers(engine, name, signal, manager)
  assertRemovable(name, containers, removeStopped)
  for (const { id } of containers)
    await orNull(deleteContainer(engine, id, signal, { about: 'a stopped container' }))
  await removePassiveFileHelpers(engine, { volume: [name] }, signal)
  return (await orNull(removeDockerVolume(engine, name, signal))) !== null
}

/** Throws AppError `volume.inUse` if the containers would make `removeVolume` fail. */
export function assertRemovable(
  name: string,
  containers: readonly VolumeContainer[],
  removeStopped: boolean,
): void {
  const error = findContainerError(name, containers, removeStopped)
  if (error) throw error
}

export function findContainerError(
  name: string,
  all: readonly VolumeContainer[],
  removeStopped: boolean,
): AppError | undefined {
  const containers = all.filter(({ running, task }) => !removeStopped || running || !task)
  if (containers.length === 0) return undefined
  const names = containers
    .map((each) => each.name)
    .slice(0, 3)
    .join(', ')
  const areAllStoppedTasks = containers.every(({ running, task }) => task && !running)
  const isBeingCopied = containers.every(({ running, copy }) => running && copy)
  const reason = isBeingCopied
    ? 'it is being copied'
    : areAllStoppedTasks
      ? 'containers of stopped tasks still use it'
      : 'containers use it'
  return new AppError(
    'volume.inUse',
    `${name} cannot be removed: ${reason} (${names}${containers.length > 3 ? ', …' : ''}).`,
    {
      // The copy runs to completion even if its migration was interrupted, so suggest waiting.
      ...(isBeingCopied ? { hint: 'Wait for the copy to finish, then try again.' } : {}),
      ...(!isBeingCopied &&
        containers.some(({ running }) => running) &&
        containers.every(({ task }) => task) && { hint: 'Wait until the tasks have stopped.' }),
      details: { containers: containers.map((each) => each.name) },
    },
  )
}
