// Stores Raft backups as files, which are written atomically. The backups contain the swarm's private keys, so
// only the current OS account can read them.
import { chmod, mkdir, open, readFile, rename, rm, stat } from 'node:fs/promises'
import { AppError } from '#shared/errors.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { createImporter } from './importBackups.ts'
import {
  archiveSuffix,
  getArchivePath,
  toStoreError,
  codeOf,
  idPattern,
  manifest,
  manifestBytes,
  manifestSuffix,
  getManifestPath,
  listFiles,
  newId,
  partialSuffix,
  removeAbandonedFiles,
  type Manifest,
} from './backupFolder.ts'
import type { Backups } from './raftBackupStore.ts'
import { readChunks, computeChecksum, writePrivateFile, type Checksum } from './checksummedFile.ts'

/**
 * @param folder created on first use. Other Swarmdeck processes and the user may also add files to it.
 * @param nameOf looks up a hostname, because an imported archive contains only the node ID
 */
export function createFileBackups(folder: string, nameOf: (nodeId: string) => string | null): Backups {
  const pathOf = (id: string): string => getArchivePath(folder, id)
  const importArchives = createImporter(folder)

  async function read(id: string): Promise<Manifest> {
    if (!idPattern.test(id)) throw notFound(id)
    const path = getManifestPath(folder, id)
    const text = await readFile(path, 'utf8').catch((error: unknown) => {
      throw fileError(error, id)
    })
    const { data: metadata } = manifest.safeParse(tryParseJson(text))
    // Look up the hostname on every read. An imported backup stores only the node ID, and the hostname may
    // not have been known at the time of the import.
    if (metadata?.id === id) return { ...metadata, node: nameOf(metadata.node) ?? metadata.node }
    throw new AppError('backup.damaged', `The manifest of backup ${id} is invalid.`, {
      details: { path },
    })
  }

  return {
    async list() {
      // Create the folder now, so that the user can copy an archive into it.
      await mkdir(folder, { recursive: true, mode: 0o700 }).catch(() => {})
      await removeAbandonedFiles(folder)
      await importArchives()
      const names = new Set(await listFiles(folder))
      const ids = [...names]
        .filter((name) => name.endsWith(manifestSuffix))
        .map((name) => name.slice(0, -manifestSuffix.length))
        .filter((id) => names.has(`${id}${archiveSuffix}`))
      const all = await Promise.all(ids.map((id) => read(id).catch(ignoreDamaged)))
      return all
        .filter((entry) => entry !== null)
        .map((entry) => ({ ...entry, path: pathOf(entry.id) }))
        .sort((a, b) => b.at.localeCompare(a.at))
    },

    async get(id) {
      const metadata = await read(id)
      await stat(pathOf(id)).catch((error: unknown) => {
        throw fileError(error, id)
      })
      return { ...metadata, path: pathOf(id) }
    },

    async add(details, bytes, signal) {
      const id = newId(details)
      const [archive, manifestPath] = [pathOf(id), getManifestPath(folder, id)]
      try {
        await mkdir(folder, { recursive: true, mode: 0o700 })
        await chmod(folder, 0o700)
        await removeAbandonedFiles(folder)
        const written = await writePrivateFile(`${archive}${partialSuffix}`, bytes, signal)
        const metadata: Manifest = { ...details, id, ...written }
        await writePrivateFile(`${manifestPath}${partialSuffix}`, [manifestBytes(metadata)], signal)
        signal.throwIfAborted()
        // Rename the manifest first, so that the archive never exists without it. An archive without a
        // manifest would be mistaken for a file that the user added.
        for (const path of [manifestPath, archive]) await rename(`${path}${partialSuffix}`, path)
        return { ...metadata, path: archive }
      } catch (error) {
        for (const path of [
          `${archive}${partialSuffix}`,
          archive,
          `${manifestPath}${partialSuffix}`,
          manifestPath,
        ])
          await rm(path, { force: true }).catch(() => {})
        throw toStoreError(error, 'The backup could not be written')
      }
    },

    async *read(id, signal) {
      const metadata = await read(id)
      const file = await open(pathOf(id), 'r').catch((error: unknown) => {
        throw fileError(error, id)
      })
      try {
        const actual = await computeChecksum(readChunks(file, signal))
        if (actual.sha256 !== metadata.sha256 || actual.bytes !== metadata.bytes)
          throw damagedError(metadata, actual)
        yield* readChunks(file, signal)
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
        // Delete the archive before the manifest. If a failure left the archive without its manifest, the
        // next listing would import the archive again.
        await rm(pathOf(id), { force: true })
        await rm(getManifestPath(folder, id), { force: true })
      } catch (error) {
        throw toStoreError(error, `The backup ${id} could not be deleted`)
      }
    },
  }
}

const notFound = (id: string): AppError => new AppError('backup.notFound', `Backup ${id} was not found.`)

const damagedError = (metadata: Manifest, actual: Checksum): AppError =>
  new AppError(
    'backup.damaged',
    actual.bytes === metadata.bytes
      ? `The backup of ${metadata.node} is damaged: its checksum does not match.`
      : `The backup of ${metadata.node} is damaged: its size is ${actual.bytes} bytes instead of ${metadata.bytes}.`,
    { details: { expected: metadata.sha256, found: actual.sha256 } },
  )

const fileError = (error: unknown, id: string): unknown =>
  codeOf(error) === 'ENOENT' ? notFound(id) : toStoreError(error, `The backup ${id} cannot be read`)

function ignoreDamaged(error: unknown): null {
  if (error instanceof AppError && (error.code === 'backup.damaged' || error.code === 'backup.notFound'))
    return null
  throw error
}
