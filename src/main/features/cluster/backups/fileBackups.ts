// Stores backups as files (see backupFolder.ts). They contain keys, so they are readable only by this OS account.
// Writes are atomic.
import { chmod, mkdir, open, readFile, rename, rm, stat } from 'node:fs/promises'
import { AppError } from '../../../../shared/errors.ts'
import { jsonOf } from '../../../core/platform/jsonOf.ts'
import { adoption } from './adoptedBackups.ts'
import {
  archiveEnd,
  archiveIn,
  asStored,
  codeOf,
  idForm,
  manifest,
  manifestBytes,
  manifestEnd,
  manifestIn,
  namesIn,
  newId,
  partEnd,
  sweep,
  type Manifest,
} from './backupFolder.ts'
import type { Backups } from './backups.ts'
import { pieces, sumOf, write, type Sum } from './fileBytes.ts'

/**
 * @param folder created on first use. Other Swarmdeck processes and the user may also add files to it.
 * @param nameOf looks up a hostname, because an imported archive contains only the node ID
 */
export function fileBackups(folder: string, nameOf: (nodeId: string) => string | null): Backups {
  const pathOf = (id: string): string => archiveIn(folder, id)
  const adopt = adoption(folder)

  async function read(id: string): Promise<Manifest> {
    if (!idForm.test(id)) throw notFound(id)
    const path = manifestIn(folder, id)
    const text = await readFile(path, 'utf8').catch((error: unknown) => {
      throw fileError(error, id)
    })
    const { data: known } = manifest.safeParse(jsonOf(text))
    // The hostname may become known only after the archive was imported.
    if (known?.id === id) return { ...known, node: nameOf(known.node) ?? known.node }
    throw new AppError('backup.damaged', `The manifest of backup ${id} is invalid.`, {
      details: { path },
    })
  }

  return {
    async list() {
      // Create the folder now, so that the user can copy an archive into it.
      await mkdir(folder, { recursive: true, mode: 0o700 }).catch(() => {})
      await sweep(folder)
      await adopt()
      const names = new Set(await namesIn(folder))
      const ids = [...names]
        .filter((name) => name.endsWith(manifestEnd))
        .map((name) => name.slice(0, -manifestEnd.length))
        .filter((id) => names.has(`${id}${archiveEnd}`))
      const all = await Promise.all(ids.map((id) => read(id).catch(unlessDamaged)))
      return all
        .filter((one) => one !== null)
        .map((one) => ({ ...one, path: pathOf(one.id) }))
        .sort((a, b) => b.at.localeCompare(a.at))
    },

    async get(id) {
      const known = await read(id)
      await stat(pathOf(id)).catch((error: unknown) => {
        throw fileError(error, id)
      })
      return { ...known, path: pathOf(id) }
    },

    async add(facts, bytes, signal) {
      const id = newId(facts)
      const [archive, about] = [pathOf(id), manifestIn(folder, id)]
      try {
        await mkdir(folder, { recursive: true, mode: 0o700 })
        await chmod(folder, 0o700)
        await sweep(folder)
        const written = await write(`${archive}${partEnd}`, bytes, signal)
        const known: Manifest = { ...facts, id, ...written }
        await write(`${about}${partEnd}`, [manifestBytes(known)], signal)
        signal.throwIfAborted()
        // Rename the archive last, because an archive without a manifest would be imported.
        for (const path of [about, archive]) await rename(`${path}${partEnd}`, path)
        return { ...known, path: archive }
      } catch (error) {
        for (const path of [`${archive}${partEnd}`, archive, `${about}${partEnd}`, about])
          await rm(path, { force: true }).catch(() => {})
        throw asStored(error, 'The backup could not be written')
      }
    },

    async *read(id, signal) {
      const known = await read(id)
      const file = await open(pathOf(id), 'r').catch((error: unknown) => {
        throw fileError(error, id)
      })
      try {
        const found = await sumOf(pieces(file, signal))
        if (found.sha256 !== known.sha256 || found.bytes !== known.bytes) throw damaged(known, found)
        yield* pieces(file, signal)
      } finally {
        await file.close()
      }
    },

    async remove(id) {
      await read(id).catch((error: unknown) => {
        // A damaged backup can still be deleted.
        if (!(error instanceof AppError && error.code === 'backup.damaged')) throw error
      })
      try {
        // Delete the archive first, because an archive without a manifest would be imported again.
        await rm(pathOf(id), { force: true })
        await rm(manifestIn(folder, id), { force: true })
      } catch (error) {
        throw asStored(error, `The backup ${id} could not be deleted`)
      }
    },
  }
}

const notFound = (id: string): AppError => new AppError('backup.notFound', `Backup ${id} was not found.`)

const damaged = (known: Manifest, found: Sum): AppError =>
  new AppError(
    'backup.damaged',
    found.bytes === known.bytes
      ? `The backup of ${known.node} is damaged: its checksum does not match.`
      : `The backup of ${known.node} has ${found.bytes} bytes instead of ${known.bytes}.`,
    { details: { expected: known.sha256, found: found.sha256 } },
  )

const fileError = (error: unknown, id: string): unknown =>
  codeOf(error) === 'ENOENT' ? notFound(id) : asStored(error, `The backup ${id} cannot be read`)

function unlessDamaged(error: unknown): null {
  if (error instanceof AppError && (error.code === 'backup.damaged' || error.code === 'backup.notFound'))
    return null
  throw error
}
