// How backups lie in their folder: `ID.tar.gz`, and `ID.json` with what is known of it; each ends in `.part` while it is written.
import { randomBytes } from 'node:crypto'
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { AppError } from '../../../../shared/errors.ts'
import { backup, type Backup } from '../../../../shared/model/swarm.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'

/** The path is that of this folder, wherever it was moved to. */
export const manifest = backup.omit({ path: true })
export type Manifest = Omit<Backup, 'path'>

export const idForm = /^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$/
export const archiveEnd = '.tar.gz'
export const manifestEnd = '.json'
export const partEnd = '.part'
/** What is left of a program that was killed in the middle; one that still writes touches its file. Milliseconds. */
const abandonedMs = 24 * 3600_000

export const archiveIn = (folder: string, id: string): string => join(folder, `${id}${archiveEnd}`)
export const manifestIn = (folder: string, id: string): string => join(folder, `${id}${manifestEnd}`)
export const manifestBytes = (known: Manifest): Uint8Array =>
  Buffer.from(`${JSON.stringify(known, null, 2)}\n`)

/** Tells by its name what it is of, and when; two of the same second differ. */
export function newId({ at, node }: Pick<Backup, 'at' | 'node'>): string {
  const time = at.replaceAll(/\.\d+/g, '').replaceAll(/[-:]/g, '')
  const name = node.replaceAll(/[^A-Za-z0-9_-]/g, '-').slice(0, 40)
  return `${time}-${name}-${randomBytes(3).toString('hex')}`.replace(/^-+/, '')
}

/** None where there is no folder yet. Errors: `store.failed`. */
export async function namesIn(folder: string): Promise<string[]> {
  try {
    return await readdir(folder)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return []
    throw asStored(error, 'The folder of backups cannot be read')
  }
}

/** Deletes what a killed program left half written: it may hold keys. */
export async function sweep(folder: string): Promise<void> {
  for (const name of (await namesIn(folder)).filter((each) => each.endsWith(partEnd))) {
    const path = join(folder, name)
    const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: Date.now() }))
    if (Date.now() - mtimeMs > abandonedMs) await rm(path, { force: true }).catch(() => {})
  }
}

/** What the file system says as `store.failed`; everything else (the source's errors, the signal's) as it is. */
export function asStored(error: unknown, what: string): unknown {
  const code = codeOf(error)
  if (error instanceof AppError || code === '') return error
  const message = errorMessage(error)
  return new AppError('store.failed', `${what}: ${message}.`, { cause: error })
}

/** Of a system error, as in `ENOSPC`; empty for anything else. */
export const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' && /^E[A-Z]+$/.test(error.code)
    ? error.code
    : ''
