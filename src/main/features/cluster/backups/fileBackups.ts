// The backups as files in one folder (`backupFolder.ts`). What holds keys is readable by this OS account only, and is there
// whole or not at all.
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
 * @param folder is made on first use; besides another Swarmdeck only the user writes there, to bring an archive back
 * @param nameOf a node's name by its id, which is all that an archive that came alone tells; null where it is not known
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
    // A node may be met only after its archive was taken in.
    if (known?.id === id) return { ...known, node: nameOf(known.node) ?? known.node }
    throw new AppError('backup.damaged', `What is known of the backup ${id} cannot be read.`, {
      details: { path },
    })
  }

  return {
    async list() {
      // Made here too, so that an archive can be put into it.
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
        // The archive last: one without its manifest would be taken for the user's.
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
        // One that is damaged can be deleted.
        if (!(error instanceof AppError && error.code === 'backup.damaged')) throw error
      })
      try {
        // The archive first: without its manifest it would be taken in again.
        await rm(pathOf(id), { force: true })
        await rm(manifestIn(folder, id), { force: true })
      } catch (error) {
        throw asStored(error, `The backup ${id} could not be deleted`)
      }
    },
  }
}

const notFound = (id: string): AppError => new AppError('backup.notFound', `There is no backup ${id} here.`)

const damaged = (known: Manifest, found: Sum): AppError =>
  new AppError(
    'backup.damaged',
    found.bytes === known.bytes
      ? `The backup of ${known.node} is not what was written: its checksum differs.`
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
