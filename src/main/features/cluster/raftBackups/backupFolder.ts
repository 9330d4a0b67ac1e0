// The backups folder holds `ID.tar.gz` and its manifest `ID.json`. Files end in `.part` while being written.
import { randomBytes } from 'node:crypto'
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { backup, type Backup } from '#shared/model/swarm/swarm.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'

/** The manifest omits the archive's path, so that the backups folder can be moved. */
export const manifest = backup.omit({ path: true })
export type Manifest = Omit<Backup, 'path'>

export const idPattern = /^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$/
export const archiveSuffix = '.tar.gz'
export const manifestSuffix = '.json'
export const partialSuffix = '.part'
/** A `.part` file that has not been modified for this long was left by a killed process. */
const ABANDONED_AFTER_MS = 24 * 3600_000

export const getArchivePath = (folder: string, id: string): string => join(folder, `${id}${archiveSuffix}`)
export const getManifestPath = (folder: string, id: string): string => join(folder, `${id}${manifestSuffix}`)
export const manifestBytes = (data: Manifest): Uint8Array => Buffer.from(`${JSON.stringify(data, null, 2)}\n`)

/** The random suffix distinguishes backups made in the same second. */
export function newId({ at, node }: Pick<Backup, 'at' | 'node'>): string {
  const time = at.replaceAll(/\.\d+/g, '').replaceAll(/[-:]/g, '')
  const name = node.replaceAll(/[^A-Za-z0-9_-]/g, '-').slice(0, 40)
  return `${time}-${name}-${randomBytes(3).toString('hex')}`.replace(/^-+/, '')
}

/** Returns an empty list if the folder does not exist. Throws AppError `store.failed`. */
export async function listFiles(folder: string): Promise<string[]> {
  try {
    return await readdir(folder)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return []
    throw toStoreError(error, 'The backups folder could not be read')
  }
}

/** Partial files may contain the swarm's private keys, so they must not be left behind. */
export async function removeAbandonedFiles(folder: string): Promise<void> {
  for (const name of (await listFiles(folder)).filter((each) => each.endsWith(partialSuffix))) {
    const path = join(folder, name)
    const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: Date.now() }))
    if (Date.now() - mtimeMs > ABANDONED_AFTER_MS) await rm(path, { force: true }).catch(() => {})
  }
}

/** Wraps file system errors as `store.failed` and returns all others unchanged. */
export function toStoreError(error: unknown, summary: string): unknown {
  const code = codeOf(error)
  if (error instanceof AppError || code === '') return error
  const message = errorMessage(error)
  return new AppError('store.failed', `${summary}: ${message}.`, { cause: error })
}

/** Returns a system error code such as `ENOSPC`, or an empty string. */
export const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' && /^E[A-Z]+$/.test(error.code)
    ? error.code
    : ''
