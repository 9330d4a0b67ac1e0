// Chooses the owner of new files and folders, so that the service can change them. A restore to a share that
// squashes root also needs one owner for all files.
import { posix } from 'node:path'
import { z } from 'zod'
import { listContainerProcesses } from '#core/docker/api/containers.ts'
import { isReservedName, listVolumeContainers } from '../storage/index.ts'
import { listFolder, type ListedFile, type Listing } from './listFolder.ts'
import { runFileScript, type FileContainer } from './runFileScript.ts'

export type Owner = Pick<ListedFile, 'uid' | 'gid'>

const WRITABLE_BY_ALL = 0o002
const STICKY = 0o1000
const topRecord = z.object({ Processes: z.array(z.array(z.coerce.number())) })

/**
 * Returns the folder's owner, unless everyone can write to the folder. Its owner then need not be its user, as with
 * the folder of a new volume on a share. Root's sticky folders, such as `/tmp`, belong to no one user.
 */
export async function chooseOwner(
  container: FileContainer,
  { self, files }: Listing,
  signal: AbortSignal,
): Promise<Owner> {
  if (self === null) return { uid: 0, gid: 0 }
  const isOpen = (self.mode & WRITABLE_BY_ALL) !== 0 && (self.uid !== 0 || (self.mode & STICKY) === 0)
  const entries = files.filter(({ name }) => !isReservedName(name))
  const owners = !isOpen ? [] : entries.length > 0 ? entries : await listProcessOwners(container, signal)
  const others = owners.filter(({ uid }) => uid !== 0 && uid !== self.uid)
  const groups = [...Map.groupBy(others, ({ uid, gid }) => `${uid}:${gid}`).values()]
  const { uid, gid } = groups.toSorted((a, b) => b.length - a.length)[0]?.[0] ?? self
  return { uid, gid }
}

/** Reads processes rather than the configured user, because many images start as root and then switch. */
async function listProcessOwners(
  { engine, id, name, root }: FileContainer,
  signal: AbortSignal,
): Promise<Owner[]> {
  const users =
    root === undefined ? [{ id, running: true }] : await listVolumeContainers(engine, name, signal)
  const lists = await Promise.all(
    users.flatMap((user) =>
      // A node without `ps` lists nothing.
      user.running
        ? listContainerProcesses(engine, user.id, signal, { ps_args: '-o pid,uid,gid' }).catch(() => null)
        : [],
    ),
  )
  return lists
    .flatMap((each) => topRecord.safeParse(each).data?.Processes ?? [])
    .map(([, uid = 0, gid = 0]) => ({ uid, gid }))
}

export async function createFolder(
  container: FileContainer,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const { uid, gid } = await chooseOwner(
    container,
    await listFolder(container, posix.dirname(path), signal),
    signal,
  )
  await runFileScript(container, { script: 'createFolder', path, args: [`${uid}:${gid}`] }, signal)
}
