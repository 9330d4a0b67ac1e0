// Finds the anonymous volumes that tasks have written to. Needs neither a shell nor a helper container.
import { posix } from 'node:path'
import { z } from 'zod'
import { isDatabaseFile } from '#shared/databases/databaseFiles.ts'
import { isCacheTarget } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { listContainers, readContainerArchive } from '#core/docker/api/containers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, numberOrZero, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { isUserData } from './findContainerFiles.ts'

const containerRecord = z.object({
  Id: text,
  Created: numberOrZero,
  Mounts: list(z.object({ Name: text, Destination: text })),
})

const MAX_READ_BYTES = 4 * 1024 * 1024
/** Applies after a folder for uploads has changed, because the image's own files may come first. */
const MAX_SEARCHED_BYTES = 256 * 1024 * 1024
/** Files from a task's first seconds are usually settings that its entrypoint wrote, not uploads. */
const START_SECONDS = 3
const UPLOAD_FOLDER = /\/(?:uploads?|media|attachments)\//i
/** Snapshots of Redis and compatible servers are ignored, because such a server without a volume is usually a cache. */
const REDIS_FILE = /\.(?:rdb|aof|dfs|aof\.manifest)$/
/** More IDs would make the URL too long. */
const MAX_FILTERED_IDS = 50
const CONCURRENCY = 4

export interface TaskVolumes {
  readonly containerId: string | null
  /** A service can mount a formerly anonymous volume by its name. */
  readonly named: readonly string[]
  /** When the task reached the state `running`. If set, the volumes are searched for a database or an upload. */
  readonly runningSince?: string | undefined
}

interface WrittenFiles {
  /** False if the volume was too large or too slow to read. */
  readonly isVerified: boolean
  /** The first database or upload. */
  readonly userFile?: string
}

export interface AnonymousData<T> extends WrittenFiles {
  readonly task: T
  readonly target: string
}

/** @param engine the engine of the tasks' node */
export async function findAnonymousData<T extends TaskVolumes>(
  engine: Engine,
  tasks: readonly T[],
  isRelevant: (task: T, target: string) => boolean,
  signal: AbortSignal,
): Promise<Array<AnonymousData<T>>> {
  const byContainer = new Map(tasks.map((task) => [task.containerId ?? '', task]))
  const options = tasks.length > MAX_FILTERED_IDS ? {} : { filters: { id: [...byContainer.keys()] } }
  const found: Array<AnonymousData<T>> = []
  await forEachConcurrent(await listContainers(engine, signal, options), CONCURRENCY, async (raw) => {
    const container = parseRecord(containerRecord, raw, 'a container')
    const task = byContainer.get(container.Id)
    if (task === undefined) return
    // Files that Docker copied from the image are older than the container.
    const files = {
      id: container.Id,
      since: container.Created,
      runningSince: task.runningSince,
      targets: container.Mounts.map(({ Destination }) => Destination),
    }
    for (const { Name, Destination: target } of container.Mounts) {
      const isAnonymous = /^[0-9a-f]{64}$/.test(Name) && !task.named.includes(Name)
      if (!isAnonymous || !isRelevant(task, target)) continue
      const written = await searchVolume(engine, files, target, signal).catch(() => ({ isVerified: false }))
      if (written !== null) found.push({ task, target, ...written })
    }
  })
  return found
}

interface SearchedContainer extends Pick<TaskVolumes, 'runningSince'> {
  readonly id: string
  /** Older files came from the image. In Unix seconds. */
  readonly since: number
  /** All of the container's mounts. */
  readonly targets: readonly string[]
}

/** Returns null if no file was written to the volume. */
export async function searchVolume(
  engine: Engine,
  { id, since, targets, runningSince }: SearchedContainer,
  target: string,
  signal: AbortSignal,
): Promise<WrittenFiles | null> {
  const nested = targets.filter((each) => each !== target && isInFolder(each, target))
  const startEnd = Date.parse(runningSince ?? '') / 1000 + START_SECONDS
  const archive = await readContainerArchive(engine, id, signal, { path: target, about: 'a volume' })
  try {
    let [bytes, maxBytes, isWritten] = [0, MAX_READ_BYTES, false]
    for await (const { path, size, modifiedAt } of tarEntries(archive, new Set())) {
      const file = posix.join(posix.dirname(target), path)
      const isNew =
        modifiedAt >= since && !isCacheTarget(file) && !nested.some((each) => isInFolder(file, each))
      if (isNew && UPLOAD_FOLDER.test(file)) maxBytes = MAX_SEARCHED_BYTES
      if (isNew && size > 0) {
        if (runningSince === undefined) return { isVerified: true }
        const isLate = modifiedAt > startEnd || isDatabaseFile(file) || UPLOAD_FOLDER.test(file)
        if (isLate && isUserData(file) && !REDIS_FILE.test(file)) return { isVerified: true, userFile: file }
        isWritten = true
      }
      bytes += size
      if (bytes > maxBytes) return { isVerified: isWritten }
    }
    return isWritten ? { isVerified: true } : null
  } finally {
    archive.destroy()
  }
}
