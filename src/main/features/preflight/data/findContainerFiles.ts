// Finds the files that a task has written to its container, instead of a mount. Needs no shell.
import { posix } from 'node:path'
import { z } from 'zod'
import { isDatabaseFile, withoutLogSuffix } from '#shared/databases/databaseFiles.ts'
import { findDataFolder } from '#shared/storage/dataFolders.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { stableStringify } from '#shared/util/json.ts'
import { readPathTime } from '#core/containers/statPath.ts'
import { inspectContainer, listContainerChanges } from '#core/docker/api/containers.ts'
import { listTasks } from '#core/docker/api/services.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { orNull } from '#core/docker/notFound.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'

const [ADDED, DELETED] = [1, 2]
const MAX_PATHS_PER_FOLDER = 8
const MAX_INSPECTED_PATHS = 200
const CONCURRENCY = 8
/** A task's start lasts this long, unless a health check ends it. */
const START_MS = 60_000
const MAX_START_MS = 10 * 60_000
/** Files that programs recreate. These patterns match a path relative to the mount. */
const GENERATED =
  /\/(?:__pycache__|node_modules|\.?venv|\.git|\.next|\.nuxt|\.svelte-kit|staticfiles|[^/]*\.egg-info|(?:[^/]*[._-])?caches?)\/|\.(?:pyc|pid|tsbuildinfo)$|-shm$|\/celerybeat-schedule[^/]*$/i
const TEMPORARY =
  /\/\.?(?:te?mp|logs?|sessions|framework)\/|\.(?:log(?:\.[\d-]+)?(?:\.gz)?|te?mp|lock|cache)$|\/nohup\.out$/i
const BUILD_OUTPUT = /\/(?:dist|build|vendor|assets|_?static|target)\//
const DOCUMENT = /\.(?:jpe?g|png|gif|webp|heic|pdf|docx?|xlsx?|csv|zip|mp[34]|mov)$/i
/** Applies if the mount's target is unknown. */
const SYSTEM_PATH =
  /^\/(?:etc|tmp|run|usr\/(?:local\/)?lib|var\/(?:run|tmp|log)|(?:root\/|home\/[^/]+\/)?\.[^/]+)\//

const changeList = list(z.object({ Path: text, Kind: z.number() }))
const containerRecord = z.object({
  State: z.object({ StartedAt: text, Health: z.unknown().optional() }),
  Config: z.object({ WorkingDir: text }),
})
const taskRecord = z
  .object({
    NodeID: text,
    CreatedAt: text,
    Spec: z.object({ ContainerSpec: z.unknown().optional(), ForceUpdate: z.number().default(0) }),
    Status: z.object({
      State: text,
      Timestamp: text,
      ContainerStatus: z.object({ ContainerID: text }).nullish(),
    }),
  })
  .transform(({ NodeID, CreatedAt, Spec, Status }) => ({
    nodeId: NodeID,
    containerId: Status.ContainerStatus?.ContainerID ?? '',
    createdMs: Date.parse(CreatedAt),
    isRunning: Status.State === 'running' || Status.State === 'starting',
    runningSinceMs: Status.State === 'running' ? Date.parse(Status.Timestamp) : Infinity,
    version: stableStringify(Spec),
  }))
export type TaskContainer = z.output<typeof taskRecord>

/**
 * Lists the running tasks, and those that stopped without an update, as in a crash. An update has either saved a
 * task's files, or was allowed to lose them. The stopped tasks come first, and then the oldest.
 */
export async function listTaskContainers(engine: Engine, serviceId: string, signal: AbortSignal) {
  const tasks = (await listTasks(engine, signal, { filters: { service: [serviceId] } }))
    .map((each) => parseRecord(taskRecord, each, 'a task'))
    .toSorted((a, b) => a.createdMs - b.createdMs)
  return tasks
    .filter(
      ({ containerId, isRunning, version }) =>
        containerId && (isRunning || version === tasks.at(-1)?.version),
    )
    .toSorted((a, b) => Number(a.isRunning) - Number(b.isRunning))
}

/** Maps each added or changed path to whether it was added. */
export async function readChanges(engine: Engine, id: string, signal: AbortSignal) {
  const changes = parseRecord(changeList, await listContainerChanges(engine, id, signal), 'the changed files')
  return new Map(
    changes.flatMap(({ Path, Kind }) => (Kind === DELETED ? [] : [[Path, Kind === ADDED] as const])),
  )
}

export interface WrittenFile {
  readonly path: string
  readonly target: string
  /** The folder that can become a volume. Null if the file is beside the code. */
  readonly folder: string | null
}

export interface FileSearch {
  /** Longest path first. */
  readonly targets: readonly string[]
  readonly ignored: readonly string[]
  /** Whether a writable mount will hide the target. The files from the task's start then count too. */
  readonly getsMount: (target: string) => boolean
  /** If true, only databases and uploads count, as for the target `/`. */
  readonly isOutsideProject?: boolean | undefined
}

const isUserFile = (relative: string): boolean =>
  findDataFolder(relative) !== undefined || (DOCUMENT.test(relative) && !BUILD_OUTPUT.test(relative))

/** Whether a file is a database or an upload, judging by its absolute path alone. */
export const isUserData = (path: string): boolean =>
  !GENERATED.test(path) &&
  !SYSTEM_PATH.test(path) &&
  (isDatabaseFile(path) || (isUserFile(path) && !TEMPORARY.test(path)))

/**
 * Returns a sample of the files, with databases first. Docker also lists empty folders, the mount points that it
 * creates, and files that only got another owner or were opened for writing.
 */
export async function findWrittenFiles(
  engine: Engine,
  task: TaskContainer,
  { targets, ignored, getsMount, isOutsideProject }: FileSearch,
  signal: AbortSignal,
): Promise<WrittenFile[]> {
  const { containerId: id } = task
  const changes = (await orNull(readChanges(engine, id, signal))) ?? new Map<string, boolean>()
  const parents = new Set([...changes.keys()].map((path) => posix.dirname(path)))
  const candidates = [...changes].flatMap(([path, isAdded]) => {
    const target = targets.find((each) => isInFolder(path, each))
    if (!target || parents.has(path) || ignored.some((each) => isInFolder(withoutLogSuffix(path), each)))
      return []
    const relative = `/${posix.relative(target, path)}`
    const isDatabase = isDatabaseFile(path)
    const rank = isDatabase ? 0 : isUserFile(isOutsideProject ? path : relative) ? 1 : isAdded ? 2 : 3
    const isSkipped =
      GENERATED.test(relative) ||
      (!isDatabase && !getsMount(target) && TEMPORARY.test(relative)) ||
      ((target === '/' || isOutsideProject) && !isUserData(path))
    return isSkipped ? [] : { path, target, relative, isAdded, rank }
  })
  if (candidates.length === 0) return []
  const { State, Config } = parseRecord(
    containerRecord,
    await inspectContainer(engine, id, signal),
    'a container',
  )
  const startedMs = Math.floor(Date.parse(State.StartedAt) / 1000) * 1000
  const healthyMs = State.Health ? task.runningSinceMs : Infinity
  const readyMs = healthyMs < startedMs + MAX_START_MS ? healthyMs : startedMs + START_MS
  const readTime = (path: string) => orNull(readPathTime({ engine, id, name: id }, path, signal))

  async function isWritten({ path, target, isAdded, rank }: (typeof candidates)[number], isLast: boolean) {
    const file = await readTime(path)
    // A folder's time tells when its newest file arrived, also if that file kept an older time.
    const needsFolder = isAdded && (isLast || (file?.modifiedMs ?? Infinity) < startedMs)
    if (!file?.hasContent && !(isAdded && isLast)) return false
    const times = [file, needsFolder ? await readTime(posix.dirname(path)) : null]
    const writtenMs = Math.max(...times.map((each) => each?.modifiedMs ?? 0))
    if (writtenMs < startedMs) return isAdded
    // Without a health check, the start's end is a guess, which must not cost a user's file.
    return writtenMs >= readyMs || rank === 0 || getsMount(target) || (rank === 1 && readyMs !== healthyMs)
  }

  const sorted = candidates.toSorted(
    (a, b) => a.rank - b.rank || a.path.split('/').length - b.path.split('/').length,
  )
  const sample = [...Map.groupBy(sorted, ({ path, rank }) => `${rank}${posix.dirname(path)}`).values()]
    .flatMap((files) =>
      files
        .slice(0, MAX_PATHS_PER_FOLDER + 1)
        .map((file, index) => ({ file, isLast: index === MAX_PATHS_PER_FOLDER, counts: false })),
    )
    .slice(0, MAX_INSPECTED_PATHS)
  await forEachConcurrent(sample, CONCURRENCY, async (each) => {
    each.counts = await isWritten(each.file, each.isLast)
  })
  return sample.flatMap(({ file: { path, target, relative, rank }, counts }) => {
    if (!counts) return []
    const [parent, named] = [posix.dirname(path), findDataFolder(relative)]
    const added = [...parents].filter(
      (each) => changes.get(each) && isInFolder(parent, each) && isInFolder(each, target),
    )
    const isCode = rank === 0 || isInFolder(Config.WorkingDir, parent)
    const folder = named ? posix.join(target, named) : (added.toSorted()[0] ?? (isCode ? null : parent))
    return { path, target, folder }
  })
}
