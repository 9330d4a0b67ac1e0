// Finds the anonymous volumes that tasks have written to. Needs neither a shell nor a helper container.
import { posix } from 'node:path'
import { z } from 'zod'
import { isCacheTarget } from '../../../shared/storage/classifyMount.ts'
import { isWithin } from '../../../shared/storage/hostPaths.ts'
import { listContainers, readContainerArchive } from '../../core/docker/api/containers.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, numberOrZero, parseRecord, text } from '../../core/docker/fieldSchemas.ts'
import { tarEntries } from '../../core/docker/tarEntries.ts'
import { forEachConcurrent } from '../../core/jobs/forEachConcurrent.ts'

const containerRecord = z.object({
  Id: text,
  Created: numberOrZero,
  Mounts: list(z.object({ Name: text, Destination: text })),
})

const MAX_READ_BYTES = 4 * 1024 * 1024
/** More IDs would make the URL too long. */
const MAX_FILTERED_IDS = 50
const CONCURRENCY = 4

export interface TaskVolumes {
  readonly containerId: string | null
  /** A service can mount a formerly anonymous volume by its name. */
  readonly named: readonly string[]
}

interface AnonymousData<T> {
  readonly task: T
  readonly target: string
  /** False if the volume was too large or too slow to read. */
  readonly isVerified: boolean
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
      targets: container.Mounts.map(({ Destination }) => Destination),
    }
    for (const { Name, Destination: target } of container.Mounts) {
      const isAnonymous = /^[0-9a-f]{64}$/.test(Name) && !task.named.includes(Name)
      if (!isAnonymous || !isRelevant(task, target)) continue
      const hasData = await hasWrittenFiles(engine, files, target, signal).catch(() => null)
      if (hasData !== false) found.push({ task, target, isVerified: hasData === true })
    }
  })
  return found
}

/** `since` is in Unix seconds, and `targets` are all of the container's mounts. Returns null at the size limit. */
export async function hasWrittenFiles(
  engine: Engine,
  {
    id,
    since,
    targets,
  }: { readonly id: string; readonly since: number; readonly targets: readonly string[] },
  target: string,
  signal: AbortSignal,
): Promise<boolean | null> {
  const nested = targets.filter((each) => each !== target && isWithin(each, target))
  const archive = await readContainerArchive(engine, id, signal, { path: target, about: 'a volume' })
  try {
    let bytes = 0
    for await (const { path, size, modifiedAt } of tarEntries(archive, new Set())) {
      const file = posix.join(posix.dirname(target), path)
      const isData = !isCacheTarget(file) && !nested.some((each) => isWithin(file, each))
      if (isData && size > 0 && modifiedAt >= since) return true
      bytes += size
      if (bytes > MAX_READ_BYTES) return null
    }
    return false
  } finally {
    archive.destroy()
  }
}
