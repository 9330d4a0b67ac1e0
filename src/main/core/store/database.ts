// Opens `swarmdeck.db` in the data folder. Only the current OS account can read the file. If the file is
// corrupt or comes from a newer release, Swarmdeck reports an error and does not modify it.
import { chmodSync, closeSync, existsSync, mkdirSync, openSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { ZodType } from 'zod'
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { migrate, readVersion, schemaVersion } from './migrations.ts'

const fileName = 'swarmdeck.db'
const MAX_CHECKED_AUDIT_ENTRIES = 20_000

/**
 * Opens or creates the database and migrates it to the current schema.
 * @throws AppError `store.failed` if the folder is not writable, or the file is corrupt or from a newer
 * release
 */
export function openDatabase(dataDir: string): DatabaseSync {
  const path = join(dataDir, fileName)
  prepareFolder(dataDir)
  preparePrivateFile(path)
  let database: DatabaseSync | undefined
  try {
    // The desktop app and the browser host may share this file. The timeout lets one process wait while the
    // other holds the write lock.
    database = new DatabaseSync(path, { timeout: 3000 })
    assertSupportedVersion(database, path)
    if (!passesIntegrityCheck(database)) throw new Error('the integrity check failed')
    enableWal(database)
    database.exec('PRAGMA synchronous = NORMAL')
    database.exec('PRAGMA foreign_keys = ON')
    // Overwrite deleted rows, so that secrets cannot be recovered from the file's free pages.
    database.exec('PRAGMA secure_delete = ON')
    migrate(database)
    // A newer release may have migrated the database since the first check.
    assertSupportedVersion(database, path)
    return database
  } catch (error) {
    database?.close()
    if (error instanceof AppError) throw error
    throw new AppError('store.failed', `${path} cannot be opened: ${reasonOf(error)}.`, {
      hint:
        findDiskProblem(error)?.hint ??
        'Move the file elsewhere or restore it from a backup, then restart Swarmdeck. The file was not changed.',
      cause: error,
    })
  }
}

/** By SQLite's primary result code. None of these means that the file is damaged. */
const DISK_PROBLEMS: Readonly<Record<number, { readonly message: string; readonly hint: string }>> = {
  5: {
    message: 'Another process has locked the database.',
    hint: 'Quit the other process that uses Swarmdeck’s data folder.',
  },
  8: {
    message: 'The database is read-only.',
    hint: 'Check the permissions of Swarmdeck’s data folder, and that its disk is mounted read-write.',
  },
  10: {
    message: 'The disk is full or failing.',
    hint: 'Free up space on the disk that holds Swarmdeck’s data folder. If it has space, check it for errors.',
  },
  13: {
    message: 'The disk is full.',
    hint: 'Free up space on the disk that holds Swarmdeck’s data folder.',
  },
}

const findDiskProblem = (error: unknown) =>
  error instanceof Error && 'errcode' in error ? DISK_PROBLEMS[Number(error.errcode) & 0xff] : undefined

export function explainWriteError(error: unknown): AppError {
  const { message = `The database cannot be written: ${reasonOf(error)}.`, ...help } =
    findDiskProblem(error) ?? {}
  return new AppError('store.failed', message, { ...help, cause: error })
}

export function openMemoryDatabase(): DatabaseSync {
  const database = new DatabaseSync(':memory:')
  migrate(database)
  return database
}

/**
 * Runs `work` and rethrows SQLite errors with the code `store.failed`.
 * @param operation a verb phrase for the error message, such as `save the alerts`
 */
export function withStoreErrors<T>(operation: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    if (error instanceof AppError) throw error
    throw new AppError('store.failed', `The database could not ${operation}: ${reasonOf(error)}.`, {
      cause: error,
    })
  }
}

/**
 * Runs `write` in one transaction and flushes it to disk, so that it survives a power failure. Use this
 * function if another machine will act on the saved data.
 */
export function writeDurably<T>(database: DatabaseSync, write: () => T): T {
  database.exec('PRAGMA synchronous = FULL')
  try {
    database.exec('BEGIN IMMEDIATE')
    const result = write()
    database.exec('COMMIT')
    return result
  } finally {
    if (database.isTransaction) database.exec('ROLLBACK')
    database.exec('PRAGMA synchronous = NORMAL')
  }
}

/**
 * Reads and writes one JSON value in the `documents` table. Reading returns null if the value does not match
 * the schema.
 */
export function storedDocument<T>(database: DatabaseSync, name: string, schema: ZodType<T>) {
  return {
    read: (): T | null =>
      withStoreErrors(`read the ${name}`, () => {
        const text = database.prepare('SELECT document FROM documents WHERE name = ?').get(name)?.['document']
        return typeof text === 'string' ? (schema.safeParse(JSON.parse(text)).data ?? null) : null
      }),
    write: (value: T | null): void =>
      withStoreErrors(`save the ${name}`, () => {
        database.prepare('INSERT OR REPLACE INTO documents VALUES (?, ?)').run(name, JSON.stringify(value))
      }),
  }
}

function prepareFolder(dataDir: string): void {
  try {
    if (!existsSync(dataDir)) {
      mkdirSync(dataDir, { recursive: true, mode: 0o700 })
      return
    }
    const entries = readdirSync(dataDir)
    const stats = statSync(dataDir)
    // Restrict the folder's permissions only if the folder belongs to Swarmdeck. A shared folder such as /tmp
    // or a home folder is left unchanged. The database file is still protected by its own permissions.
    const isOurs = (name: string): boolean => name === 'chromium' || name.startsWith('swarmdeck.')
    const ours = entries.includes(fileName) || entries.every(isOurs)
    const shared =
      (stats.mode & 0o1000) !== 0 || (process.getuid !== undefined && stats.uid !== process.getuid())
    if (ours && !shared) chmodSync(dataDir, 0o700)
  } catch (error) {
    throw new AppError('store.failed', `The data folder ${dataDir} cannot be used: ${reasonOf(error)}.`, {
      cause: error,
    })
  }
}

function preparePrivateFile(path: string): void {
  try {
    // Set the file permissions before opening the database, because SQLite copies them to the -wal and -shm files.
    closeSync(openSync(path, 'a', 0o600))
    chmodSync(path, 0o600)
  } catch (error) {
    throw new AppError('store.failed', `${path} cannot be written: ${reasonOf(error)}.`, { cause: error })
  }
}

function assertSupportedVersion(database: DatabaseSync, path: string): void {
  const version = readVersion(database)
  if (version > schemaVersion) {
    throw new AppError(
      'store.failed',
      `${path} was written by a newer Swarmdeck (schema version ${version}; this release supports up to ${schemaVersion}).`,
      { hint: 'Upgrade Swarmdeck, or start it with another data folder. The file was not changed.' },
    )
  }
}

function enableWal(database: DatabaseSync): void {
  try {
    database.exec('PRAGMA journal_mode = WAL')
  } catch {
    // Switching to WAL ignores the busy timeout, so it fails if another process is writing to the new file.
    // Use BEGIN IMMEDIATE to wait for that process, then try again.
    database.exec('BEGIN IMMEDIATE; ROLLBACK; PRAGMA journal_mode = WAL')
  }
}

/**
 * The audit log grows without limit, so a long log is checked only before a migration. Finding its length still
 * reads the page that the next entry is written to.
 */
function passesIntegrityCheck(database: DatabaseSync): boolean {
  const check = (scope: unknown): boolean =>
    database.prepare(`PRAGMA quick_check(${String(scope)})`).get()?.['quick_check'] === 'ok'
  const skipsAudit =
    readVersion(database) === schemaVersion &&
    Number(database.prepare('SELECT max(id) AS id FROM audit').get()?.['id']) > MAX_CHECKED_AUDIT_ENTRIES
  if (!skipsAudit) return check(1)
  const tables = database
    .prepare(`SELECT quote(name) AS name FROM sqlite_schema WHERE type = 'table' AND name != 'audit'`)
    .all()
  // Checking the schema table also checks the list of free pages.
  return check('sqlite_schema') && tables.every(({ name }) => check(name))
}

const reasonOf = (error: unknown): string => errorMessage(error).replace(/\.$/, '')
