// Finds the numeric IDs of a container's user. Needs no shell, and works on a container that was never started.
import { posix } from 'node:path'
import { getPath, textOf } from '#shared/util/json.ts'
import { inspectContainer, readContainerArchive } from '../docker/api/containers.ts'
import type { Engine } from '../docker/engine.ts'
import { orNull } from '../docker/notFound.ts'
import { tarEntries } from '../docker/tarEntries.ts'

/** Returns root's IDs for a name that the image does not define. */
export async function readContainerOwner(
  engine: Engine,
  id: string,
  signal: AbortSignal,
): Promise<{ readonly uid: number; readonly gid: number }> {
  const [user = '', group] = textOf(
    getPath(await inspectContainer(engine, id, signal), 'Config', 'User'),
  ).split(':')
  const lookUp = async (path: string, name: string): Promise<number[]> => {
    if (/^\d*$/.test(name)) return [Number(name)]
    const archive = await orNull(readContainerArchive(engine, id, signal, { path, about: path }))
    let text = ''
    if (archive !== null)
      for await (const entry of tarEntries(archive, new Set([posix.basename(path)]))) text += entry.text ?? ''
    const line = text.split('\n').find((each) => each.startsWith(`${name}:`))
    return line?.split(':').slice(2, 4).map(Number) ?? []
  }
  const [uid = 0, ownGroup = uid] = await lookUp('/etc/passwd', user)
  const [gid = ownGroup] = group ? await lookUp('/etc/group', group) : []
  return { uid, gid }
}
