// The history database, `swarmdeck.metrics.db` in the data folder. At its size limit, the oldest per-minute
// data is deleted first.
import { chmodSync, closeSync, openSync, renameSync, rmSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { blockMs, grains } from './grains.ts'
import { merged, type BlockFile, type KeptBlock } from './historyBook.ts'
import type { LineKey, Subject } from './lines.ts'

const format = 1
const pageBytes = 4096
const fullShare = 0.9

export interface OpenBlockFile extends BlockFile {
  forget(connectionId: string): void
  close(): void
}

/**
 * A corrupt file is renamed to `….damaged` and replaced with an empty one, since it holds only metrics.
 * @throws if the folder is not writable, or if a newer release wrote the file
 */
export function openBlockFile(path: string, longestBytes: number): OpenBlockFile {
  try {
    return open(path, longestBytes)
  } catch (error) {
    if (!isDamaged(error)) throw error
    renameSync(path, `${path}.damaged`)
    for (const part of ['-wal', '-shm']) rmSync(path + part, { force: true })
    return open(path, longestBytes)
  }
}

/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const isDamaged = (error: unknown): boolean =>
  error instanceof Error && 'errcode' in error && (error.errcode === 11 || error.errcode === 26)

function open(path: string, longestBytes: number): OpenBlockFile {
  closeSync(openSync(path, 'a', 0o600))
  chmodSync(path, 0o600)
  // The desktop and the browser host may have it open at once: one writes, both read.
  const database = new DatabaseSync(path, { timeout: 3000 })
  try {
    database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;`)
    const written = Number(database.prepare('PRAGMA user_version').get()?.['user_version'])
    if (written > format) throw new Error(`${path} was written by a newer Swarmdeck`)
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
      PRAGMA user_version = ${format};
      PRAGMA foreign_keys = ON;
      PRAGMA max_page_count = ${Math.floor(longestBytes / pageBytes)};
    `)
    return new Blocks(database, longestBytes)
  } catch (error) {
    database.close()
    throw error
  }
}

class Blocks implements OpenBlockFile {
  readonly #database: DatabaseSync
  readonly #longestBytes: number

  constructor(database: DatabaseSync, longestBytes: number) {
    this.#database = database
    this.#longestBytes = longestBytes
  }

  read(connectionId: string, subject: Subject, grain: number, from: number): KeptBlock[] {
    const about = grains[grain]
    if (about === undefined) return []
    const [condition, value] = conditionOf(subject)
    return this.#database
      .prepare(
        `SELECT kind, name, owner, node_id, start, data FROM lines JOIN blocks ON line_id = id
         WHERE connection_id = ? AND (${condition}) AND grain = ? AND start > ?`,
      )
      .all(connectionId, value, value, grain, from - blockMs(about))
      .flatMap(({ kind, name, owner, node_id: nodeId, start, data }) => {
        const key = { kind, name, owner, nodeId }
        if (!isKey(key) || typeof start !== 'number' || !(data instanceof Uint8Array)) return []
        return { key, grain, start, values: new Float32Array(data.slice().buffer) }
      })
  }

  write(connectionId: string, blocks: readonly KeptBlock[]): void {
    this.#makeRoom()
    const line = this.#database.prepare(
      `INSERT INTO lines (connection_id, kind, name, owner, node_id) VALUES (?, ?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET kind = kind RETURNING id`,
    )
    const known = this.#database.prepare(
      'SELECT data FROM blocks WHERE line_id = ? AND grain = ? AND start = ?',
    )
    const put = this.#database.prepare('INSERT OR REPLACE INTO blocks VALUES (?, ?, ?, ?)')
    this.#together(() => {
      for (const { key, grain, start, values } of blocks) {
        const id = Number(line.get(connectionId, key.kind, key.name, key.owner, key.nodeId)?.['id'])
        const data = known.get(id, grain, start)?.['data']
        const older = data instanceof Uint8Array ? new Float32Array(data.slice().buffer) : undefined
        const { buffer, byteOffset, byteLength } = merged(values, older)
        put.run(id, grain, start, new Uint8Array(buffer, byteOffset, byteLength))
      }
    })
  }

  forget(connectionId: string): void {
    this.#database.prepare('DELETE FROM lines WHERE connection_id = ?').run(connectionId)
  }

  close(): void {
    this.#database.close()
  }

  #makeRoom(): void {
    this.#together(() => {
      for (const [grain, about] of grains.entries())
        this.#database
          .prepare('DELETE FROM blocks WHERE grain = ? AND start < ?')
          .run(grain, Date.now() - about.keptMs - blockMs(about))
      // The coarser resolution covers the same period, so delete the finer one first, 10% of the blocks at a time.
      while (this.#used() > fullShare * this.#longestBytes) {
        const removed = this.#database
          .prepare(
            `DELETE FROM blocks WHERE rowid IN (
               SELECT rowid FROM blocks ORDER BY grain, start LIMIT 1 + (SELECT count(*) FROM blocks) / 10
             )`,
          )
          .run()
        if (removed.changes === 0) break
      }
      this.#database.exec('DELETE FROM lines WHERE id NOT IN (SELECT line_id FROM blocks)')
    })
  }

  #used(): number {
    const pragma = (name: string): number => Number(this.#database.prepare(`PRAGMA ${name}`).get()?.[name])
    return (pragma('page_count') - pragma('freelist_count')) * pageBytes
  }

  #together(work: () => void): void {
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

/** The SQL equivalent of `belongsTo`. The value is bound twice. */
function conditionOf(subject: Subject): readonly [condition: string, value: string] {
  if (subject.kind === 'node')
    return [`kind = 'node' AND name = ? OR kind = 'task' AND node_id = ?`, subject.nodeId]
  if (subject.kind === 'stack') return [`kind = 'service' AND owner = ? AND owner = ?`, subject.name]
  return [`kind = 'service' AND name = ? OR kind = 'task' AND owner = ?`, subject.name]
}

const isKey = (key: Readonly<Record<keyof LineKey, unknown>>): key is LineKey =>
  (key.kind === 'node' || key.kind === 'service' || key.kind === 'task') &&
  typeof key.name === 'string' &&
  typeof key.owner === 'string' &&
  typeof key.nodeId === 'string'
