// Copies the files that tasks wrote to their containers into a volume. It never replaces a file that an app wrote.
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { extract, pack } from 'tar-stream'
import { z } from 'zod'
import { isDatabaseFile, withoutLogSuffix } from '#shared/databases/databaseFiles.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { removeContainer } from '#core/containers/scratchContainers.ts'
import { listContainers, readContainerArchive } from '#core/docker/api/containers.ts'
import { inspectRawVolume } from '#core/docker/api/volumes.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import { readChanges, type FileCopy, type TaskContainer } from '../../preflight/index.ts'
import type { DeployRun } from './deploySteps.ts'

const volumeRecord = z.object({ CreatedAt: z.string() })

/** By volume and path, the container that a file came from, or the size and time of a file that the volume had. */
export type FileOrigins = Map<string, Map<string, string>>

/** Returns the number of files that got another name, because the volume has a different file with their name. */
export async function copyContainerFiles(
  { mount, target, image, nodeId, nested }: FileCopy,
  tasks: readonly TaskContainer[],
  { tools, origins }: { readonly tools: DeployRun['tools']; readonly origins: FileOrigins },
  signal: AbortSignal,
): Promise<number> {
  const connect = async (id: string) => (await tools.nodeHost(id, signal)).engine(signal)
  const [engine, volume, parent] = [await connect(nodeId), mount.Source ?? '', posix.dirname(target)]
  const [name, about] = [`swarmdeck-keep-${volume}`, `volume ${volume}`]
  const read = (from: Engine, id: string) => readContainerArchive(from, id, signal, { path: target, about })
  const toKey = (path: string) => withoutLogSuffix(posix.relative(posix.basename(target), path))
  await removeContainer(engine, name, signal)
  const isUsed = !origins.has(volume) && (await wasUsed(engine, volume, tasks, signal))
  const taken = origins.get(volume) ?? new Map<string, string>()
  origins.set(volume, taken)
  const options = { name, about, image, mounts: [mount], logins: tools.logins }
  await using helper = await startHelper(engine, { ...options, purpose: 'keep', needs: 'files' }, signal)
  let renamedCount = 0

  async function copy({ nodeId: from, containerId: id, createdMs }: TaskContainer) {
    const source = await connect(from)
    const changed = new Set(
      [...((await orNull(readChanges(source, id, signal)))?.keys() ?? [])].map(withoutLogSuffix),
    )
    const archive = await orNull(read(source, id))
    if (archive === null) return
    const [input, output] = [extract(), pack()]
    const rename = (path: string) =>
      (taken.get(toKey(path)) ?? id) === id
        ? path
        : posix.join(posix.dirname(path), `from-${id.slice(0, 12)}.${posix.basename(path)}`)
    const filter = async () => {
      for await (const entry of input) {
        const { name: path, type, size, mtime, mode, uid, gid, linkname } = entry.header
        const [file, key] = [posix.join(parent, path), toKey(path)]
        // Docker's list omits an anonymous volume. The volume gets unchanged files from the new version.
        const isWritten = changed.has(withoutLogSuffix(file)) || mtime.getTime() > createdMs - 1000
        const isCopied =
          !isDatabaseFile(path) && taken.get(key) === `${size}:${Math.floor(mtime.getTime() / 1000)}`
        const isFolder = type === 'directory'
        if (nested.some((each) => isInFolder(file, each)) || (!isFolder && (!isWritten || isCopied))) {
          entry.resume()
          continue
        }
        if (!isFolder && !taken.has(key)) taken.set(key, id)
        const header = { name: isFolder ? path : rename(path), type, size, mtime, mode, uid, gid }
        renamedCount += Number(header.name !== path)
        await pipeline(
          entry,
          output.entry({ ...header, linkname: type === 'link' ? rename(linkname ?? '') : linkname }),
        )
      }
      output.finalize()
    }
    const destination = { path: parent, noOverwriteDirNonDir: true, abortSignal: signal }
    await Promise.all([
      pipeline(archive, input),
      filter(),
      engine.docker.getContainer(helper.id).putArchive(Readable.from(output), destination),
    ]).finally(() => [archive, output].forEach((each) => each.destroy()))
  }

  try {
    if (isUsed)
      for await (const { path, size, modifiedAt } of tarEntries(await read(engine, helper.id), new Set()))
        taken.set(toKey(path), `${size}:${modifiedAt}`)
    for (const task of tasks) await copy(task)
    return renamedCount
  } catch (error) {
    throw toAppError(error, about)
  }
}

/** A volume that is newer than the tasks, and that no container mounts, has only the files of an interrupted deploy. */
async function wasUsed(engine: Engine, name: string, tasks: readonly TaskContainer[], signal: AbortSignal) {
  const volume = await orNull(inspectRawVolume(engine, name, signal))
  if (volume === null) return false
  const users = await listContainers(engine, signal, { all: true, filters: { volume: [name] } })
  const createdMs = Date.parse(volumeRecord.parse(volume).CreatedAt)
  return users.length > 0 || tasks.every((task) => createdMs < task.createdMs)
}
