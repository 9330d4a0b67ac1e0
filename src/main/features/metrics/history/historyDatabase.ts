// The history database, `swarmdeck.metrics.db` in the data folder. At its size limit, the oldest per-minute
// data is deleted first.
import { chmodSync, closeSync, openSync, renameSync, rmSync, statSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { blockMs, DAY_GRAIN, PEAK_GRAIN, resolutions } from './resolutions.ts'
import { mergeValues, toPeaks, type BlockFile, type StoredBlock } from './historyStore.ts'
import type { SeriesKey, Subject } from './series.ts'

const SCHEMA_VERSION = 1
const PAGE_BYTES = 4096
const PRUNE_ABOVE_RATIO = 0.9

export interface OpenBlockFile extends BlockFile {
  forget(connectionId: string): void
  close(): void
}

/**
 * A corrupt file is renamed to `….damaged` and replaced with an empty one, since it holds only metrics.
 * @throws if the folder is not writable, or if a newer release wrote the file
 */
export function openBlockFile(path: string, maxBytes: number): OpenBlockFile {
  let current: { readonly file: OpenBlockFile; readonly inode: bigint | undefined } | null = null
  const readInode = () => statSync(path, { bigint: true, throwIfNoEntry: false })?.ino
  const close = (): void => {
    current?.file.close()
    current = null
  }
  const getFile = (): OpenBlockFile => {
    // Another process that shares the data folder may have replaced the file.
    if (current?.inode !== readInode()) close()
    current ??= { file: open(path, maxBytes), inode: readInode() }
    return current.file
  }
  // SQLite notices a damaged page only when a statement reads it.
  const withFile = <T>(work: (file: OpenBlockFile) => T): T => {
    try {
      return work(getFile())
    } catch (error) {
      if (!isDamaged(error)) throw error
      close()
      renameSync(path, `${path}.damaged`)
      for (const part of ['-wal', '-shm']) rmSync(path + part, { force: true })
      return work(getFile())
    }
  }
  withFile(() => {})
  return {
    read: (...query) => withFile((file) => file.read(...query)),
    write: (connectionId, blocks) => withFile((file) => file.write(connectionId, blocks)),
    forget: (connectionId) => withFile((file) => file.forget(connectionId)),
    close,
  }
}

/** The low byte is the primary error code: 11 is SQLITE_CORRUPT, and 26 is SQLITE_NOTADB. */
const isDamaged = (error: unknown): boolean =>
  error instanceof Error && 'errcode' in error && [11, 26].includes(Number(error.errcode) & 0xff)

function open(path: string, maxBytes: number): OpenBlockFile {
  closeSync(openSync(path, 'a', 0o600))
  chmodSync(path, 0o600)
  // The desktop app and the browser host may both have the file open, but only one of them writes.
  const database = new DatabaseSync(path, { timeout: 3000 })
  try {
    database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;`)
    const fileVersion = Number(database.prepare('PRAGMA user_version').get()?.['user_version'])
    if (fileVersion > SCHEMA_VERSION) throw new Error(`${path} was written by a newer Swarmdeck`)
    database.exec(`
      CREATE TABLE IF NOT EXISTS lines (
        id INTEGER PRIMARY KEY,
        connection_id TEXT NOT NULL,
        kind TEXT NOT NULL,
        name TEXT NOT NULL,
        owner TEXT NOT NULL,
        node_id TEXT NOT NULL,
        UNIQUE (connection_id, kind, name, owner, node_id)
      ) STRICT;
      CREATE TABLE IF NOT EXISTS blocks (
        line_id INTEGER NOT NULL REFERENCES lines (id) ON DELETE CASCADE,
        grain INTEGER NOT NULL,
        start INTEGER NOT NULL,
        data BLOB NOT NULL,
        UNIQUE (line_id, grain, start)
      ) STRICT;
      CREATE INDEX IF NOT EXISTS blocks_by_age ON blocks (grain, start);
      PRAGMA user_version = ${SCHEMA_VERSION};
      PRAGMA foreign_keys = ON;
      PRAGMA max_page_count = ${Math.floor(maxBytes / PAGE_BYTES)};
    `)
    return new SqliteBlockFile(database, maxBytes)
  } catch (error) {
    database.close()
    throw error
  }
}

class SqliteBlockFile implements OpenBlockFile {
  readonly #database: DatabaseSync
  readonly #maxBytes: number

  constructor(database: DatabaseSync, maxBytes: number) {
    this.#database = database
    this.#maxBytes = maxBytes
  }

  read(connectionId: string, subject: Subject, grain: number, from: number): StoredBlock[] {
    const resolution = resolutions[grain]
    if (resolution === undefined) return []
    const [condition, value] = conditionOf(subject)
    return this.#database
      .prepare(
        `SELECT kind, name, owner, node_id, start, data FROM lines JOIN blocks ON line_id = id
         WHERE connection_id = ? AND (${condition}) AND grain = ? AND start > ?`,
      )
      .all(connectionId, value, value, grain, from - blockMs(resolution))
      .flatMap(({ kind, name, owner, node_id: nodeId, start, data }) => {
        const key = { kind, name, owner, nodeId }
        if (!isKey(key) || typeof start !== 'number' || !(data instanceof Uint8Array)) return []
        return { key, grain, start, values: new Float32Array(data.slice().buffer) }
      })
  }

  write(connectionId: string, blocks: readonly StoredBlock[]): void {
    this.#prune()
    const upsertSeries = this.#database.prepare(
      `INSERT INTO lines (connection_id, kind, name, owner, node_id) VALUES (?, ?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET kind = kind RETURNING id`,
    )
    const selectBlock = this.#database.prepare(
      'SELECT data FROM blocks WHERE line_id = ? AND grain = ? AND start = ?',
    )
    const upsertBlock = this.#database.prepare('INSERT OR REPLACE INTO blocks VALUES (?, ?, ?, ?)')
    this.#transaction(() => {
      for (const { key, grain, start, values } of blocks) {
        const id = Number(upsertSeries.get(connectionId, key.kind, key.name, key.owner, key.nodeId)?.['id'])
        const data = selectBlock.get(id, grain, start)?.['data']
        const older = data instanceof Uint8Array ? new Float32Array(data.slice().buffer) : undefined
        const { buffer, byteOffset, byteLength } = mergeValues(values, older)
        upsertBlock.run(id, grain, start, new Uint8Array(buffer, byteOffset, byteLength))
      }
    })
  }

  forget(connectionId: string): void {
    this.#database.prepare('DELETE FROM lines WHERE connection_id = ?').run(connectionId)
  }

  close(): void {
    this.#database.close()
  }

  #prune(): void {
    this.#transaction(() => {
      for (const [grain, resolution] of resolutions.entries())
        this.#deleteBlocks(
          'grain = ? AND start < ?',
          grain,
          Date.now() - resolution.keptMs - blockMs(resolution),
        )
      // Delete fine-resolution blocks first, 10% at a time, because coarser blocks cover the same period.
      while (this.#usedBytes() > PRUNE_ABOVE_RATIO * this.#maxBytes) {
        const removed = this.#deleteBlocks(
          'rowid IN (SELECT rowid FROM blocks ORDER BY grain, start LIMIT 1 + (SELECT count(*) FROM blocks) / 10)',
        )
        if (removed === 0) break
      }
      this.#database.exec('DELETE FROM lines WHERE id NOT IN (SELECT line_id FROM blocks)')
    })
  }

  /** Keeps the peaks of each day that is deleted from a node's series. Returns the number of deleted blocks. */
  #deleteBlocks(condition: string, ...values: number[]): number {
    const days = this.#database
      .prepare(
        `SELECT line_id, start, data FROM blocks WHERE ${condition} AND grain = ${DAY_GRAIN}
         AND line_id IN (SELECT id FROM lines WHERE kind = 'node')`,
      )
      .all(...values)
    const { changes } = this.#database.prepare(`DELETE FROM blocks WHERE ${condition}`).run(...values)
    const insert = this.#database.prepare(`INSERT OR IGNORE INTO blocks VALUES (?, ${PEAK_GRAIN}, ?, ?)`)
    for (const { line_id: id = null, start = null, data } of days)
      if (data instanceof Uint8Array)
        insert.run(id, start, new Uint8Array(toPeaks(new Float32Array(data.slice().buffer)).buffer))
    return Number(changes)
  }

  #usedBytes(): number {
    const pragma = (name: string): number => Number(this.#database.prepare(`PRAGMA ${name}`).get()?.[name])
    return (pragma('page_count') - pragma('freelist_count')) * PAGE_BYTES
  }

  #transaction(work: () => void): void {
    this.#database.exec('BEGIN IMMEDIATE')
    try {
      work()
      this.#database.exec('COMMIT')
    } catch (error) {
      // SQLite may already have rolled back, such as on a full disk.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK')
      throw error
    }
  }
}

/**
 * Returns a SQL condition that selects the subject's series, as `belongsTo` does in memory. The condition has
 * two placeholders. Bind `value` to both.
 */
function conditionOf(subject: Subject): readonly [condition: string, value: string] {
  if (subject.kind === 'node')
    return [`kind = 'node' AND name = ? OR kind = 'task' AND node_id = ?`, subject.nodeId]
  if (subject.kind === 'cluster') return ['kind IN (?, ?)', 'service']
  if (subject.kind === 'stack') return [`kind = 'service' AND owner = ? AND owner = ?`, subject.name]
  return [`kind = 'service' AND name = ? OR kind = 'task' AND owner = ?`, subject.name]
}

const isKey = (key: Readonly<Record<keyof SeriesKey, unknown>>): key is SeriesKey =>
  (key.kind === 'node' || key.kind === 'service' || key.kind === 'task') &&
  typeof key.name === 'string' &&
  typeof key.owner === 'string' &&
  typeof key.nodeId === 'string'
