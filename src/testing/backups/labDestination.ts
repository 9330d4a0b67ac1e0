// A backup destination that a lab test can inspect and damage without Swarmdeck. `test:all` runs each file in
// `INCREMENTAL_FILES` twice: with full backups, and with incremental backups.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import type { DestinationDraft } from '#shared/model/data/backupDestination.ts'
import { backupManifest, type BackupManifest } from '#shared/storage/backup.ts'
import type { LabApp } from '../lab/labApp.ts'
import { startLabS3 } from './labS3.ts'
import { createPlainRestic, type PlainRestic } from './plainRestic.ts'
import { type S3Server, startS3Server } from './s3Fixture.ts'

export const isIncremental = process.env['SWARMDECK_BACKUP_STORAGE'] === 'incremental'

const PASSPHRASE = 'correct horse battery'

export type LabBackup = BackupManifest & { readonly path: string }

export interface LabDestination {
  readonly draft: DestinationDraft
  addTo(lab: LabApp): Promise<unknown>
  /** Reads the manifests of a volume or database, oldest first. */
  listBackups(name: string): Promise<LabBackup[]>
  /** Lists the manifests, and the data files or snapshots, including incomplete ones. The default is all data. */
  listFiles(name?: string): Promise<string[]>
  /** The size of everything that is stored for a volume or database. */
  measure(name: string): Promise<number>
  /** Returns the files of a volume's backup as a tar archive. A full backup must not be encrypted. */
  readArchive(backup: LabBackup): Promise<Buffer>
  /** Overwrites the second half of the largest file with the backup's data. The file keeps its size. */
  damage(backup: LabBackup): Promise<void>
  /** Deletes the data file or snapshot, and leaves the manifest. */
  deleteData(backup: LabBackup): Promise<void>
  close(): Promise<void>
}

interface Options {
  /** The place for full backups: an unencrypted folder by default, or S3 with a passphrase. */
  readonly full?: 'folder' | 's3'
  /** The lab's folder. The default is the lab that the test runner provides. */
  readonly lab?: string
}

interface Files {
  list(): Promise<Array<{ readonly path: string; readonly bytes: number }>>
  read(path: string): Promise<Buffer>
  write(path: string, content: Buffer): Promise<unknown>
  remove(path: string): Promise<unknown>
  close(): Promise<void>
}

export async function openDestination(name: string, { full, lab }: Options = {}): Promise<LabDestination> {
  if (isIncremental) return toIncrementalDestination(name, await startLabS3(lab))
  if (full === 's3') {
    const s3 = await startS3Server()
    return createDestination(draftOf(name, s3), bucketFiles(s3))
  }
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-backups-'))
  return createDestination({ name, place: { kind: 'folder', path } }, folderFiles(path))
}

export const toIncrementalDestination = (
  name: string,
  s3: S3Server & { readonly restic: string },
): LabDestination =>
  createDestination(
    { ...draftOf(name, s3), incremental: true },
    bucketFiles(s3),
    createPlainRestic(s3, PASSPHRASE),
  )

const draftOf = (name: string, { place, secretKey }: S3Server): DestinationDraft => ({
  name,
  place,
  secretKey,
  passphrase: PASSPHRASE,
})

function createDestination(draft: DestinationDraft, files: Files, restic?: PlainRestic): LabDestination {
  /** Both kinds of storage keep data in CLUSTER/NAME. Repositories are below .restic. */
  const listData = async (name?: string) =>
    (await files.list()).filter(({ path }) => {
      const [, folder] = path.replace(/^\.restic\//, '').split('/')
      return folder !== undefined && (name === undefined || folder === name)
    })
  const dataPath = (backup: LabBackup): string =>
    backup.restic === undefined
      ? posix.join(posix.dirname(backup.path), backup.file)
      : `${backup.restic.repository}/snapshots/${backup.sha256}`
  const listFiles: LabDestination['listFiles'] = async (name) =>
    (await listData(name))
      .map(({ path }) => path)
      .filter((path) => !path.startsWith('.restic/') || path.includes('/snapshots/'))
      .sort()

  return {
    draft,
    addTo: ({ app, context }) => app.handlers.backups.saveDestination({ ...draft, isNew: true }, context),
    listFiles,
    async listBackups(name) {
      const backups: LabBackup[] = []
      for (const path of (await listFiles(name)).filter((each) => each.endsWith('.json'))) {
        const manifest = backupManifest.parse(JSON.parse((await files.read(path)).toString()))
        if ((manifest.restic !== undefined) !== (restic !== undefined))
          throw new Error(`${path} is not stored in the way that its destination requires.`)
        backups.push({ ...manifest, path })
      }
      return backups.sort((a, b) => a.createdAt.localeCompare(b.createdAt))
    },
    measure: async (name) => (await listData(name)).reduce((sum, { bytes }) => sum + bytes, 0),
    readArchive: async (backup) =>
      restic === undefined || backup.restic === undefined
        ? zstdDecompressSync(await files.read(dataPath(backup)))
        : restic(backup.restic.repository, 'dump', backup.sha256, '/volume'),
    async damage(backup) {
      const prefix = backup.restic === undefined ? dataPath(backup) : `${backup.restic.repository}/data/`
      const [largest] = (await files.list())
        .filter(({ path }) => path.startsWith(prefix))
        .sort((a, b) => b.bytes - a.bytes)
      if (largest === undefined) throw new Error(`${backup.path} has no data.`)
      await files.write(largest.path, (await files.read(largest.path)).fill(0, largest.bytes >> 1))
    },
    deleteData: async (backup) => void (await files.remove(dataPath(backup))),
    close: () => files.close(),
  }
}

const folderFiles = (folder: string): Files => ({
  list: async () =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((path) => {
      const stats = statSync(join(folder, path), { throwIfNoEntry: false })
      return stats?.isFile() === true ? [{ path, bytes: stats.size }] : []
    }),
  read: async (path) => readFileSync(join(folder, path)),
  write: async (path, content) => writeFileSync(join(folder, path), content),
  remove: async (path) => rmSync(join(folder, path)),
  close: async () => rmSync(folder, { recursive: true }),
})

function bucketFiles({ client, place, stop }: S3Server): Files {
  const prefix = `${place.folder}/`
  return {
    list: async () =>
      ((await client.listObjects('/', prefix)) ?? []).map(({ Key, Size }) => ({
        path: Key.slice(prefix.length),
        bytes: Size,
      })),
    async read(path) {
      const content = await client.getObjectArrayBuffer(prefix + path)
      if (content === null) throw new Error(`${path} does not exist.`)
      return Buffer.from(content)
    },
    write: (path, content) => client.putObject(prefix + path, content),
    remove: (path) => client.deleteObject(prefix + path),
    close: stop,
  }
}
