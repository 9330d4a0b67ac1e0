import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { auditLog } from './auditLog.ts'
import { openDatabase } from './database.ts'
import { schemaVersion } from './migrations.ts'

let folder: string
let other: DatabaseSync
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'database-'))
  other = new DatabaseSync(join(folder, 'swarmdeck.db'))
})
afterEach(() => {
  vi.restoreAllMocks()
  other.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Simulates another process that writes after `openDatabase` has first read the schema version. */
function beforeFirstWrite(write: () => void): void {
  const exec = vi.spyOn(DatabaseSync.prototype, 'exec')
  exec.mockImplementation(function (this: DatabaseSync, sql: string) {
    exec.mockRestore()
    write()
    this.exec(sql)
  })
}

test('does not repeat migrations that another process has just run', () => {
  beforeFirstWrite(() => openDatabase(folder).close())
  openDatabase(folder).close()
  expect(other.prepare('PRAGMA user_version').get()).toEqual({ user_version: schemaVersion })
})

test('rejects a database that a newer release has just migrated', () => {
  beforeFirstWrite(() => other.exec(`PRAGMA user_version = ${schemaVersion + 1}`))
  expect(() => openDatabase(folder)).toThrow('newer Swarmdeck')
  expect(other.prepare('PRAGMA user_version').get()).toEqual({ user_version: schemaVersion + 1 })
})

function createWithAuditEntries(count: number): DatabaseSync {
  const database = openDatabase(folder)
  database.exec(`WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${count})
    INSERT INTO audit SELECT id, '', NULL, '', '', '', '', '', 'entry ' || id || '.', NULL, 'done', '', NULL, NULL FROM ids`)
  return database
}

function damagePageWith(text: string): void {
  const path = join(folder, 'swarmdeck.db')
  const bytes = readFileSync(path)
  const start = Math.floor(bytes.lastIndexOf(text) / 4096) * 4096
  writeFileSync(path, bytes.fill(0xff, start, start + 4096))
}

test.each([
  ['a short audit log', 1_000, 'entry 500.', schemaVersion],
  ['the end of a long audit log', 21_000, 'entry 21000.', schemaVersion],
  ['a long audit log before a migration', 21_000, 'entry 500.', schemaVersion - 1],
  ['another table than a long audit log', 21_000, 'a setting', schemaVersion],
])('rejects damage in %s', (_, count, text, version) => {
  const database = createWithAuditEntries(count)
  database.exec(`INSERT INTO documents VALUES ('a setting', '1'); PRAGMA user_version = ${version}`)
  database.close()
  damagePageWith(text)
  expect(() => openDatabase(folder)).toThrow('cannot be opened')
})

test('after an upgrade, a start finds interrupted actions without reading old audit entries', () => {
  const old = createWithAuditEntries(21_000)
  old.exec(
    `DROP INDEX audit_running; PRAGMA user_version = 25; UPDATE audit SET outcome = 'running' WHERE id = 7`,
  )
  old.close()
  openDatabase(folder).close()
  damagePageWith('entry 500.')

  const database = openDatabase(folder)
  auditLog(database, () => {}).detachInterrupted()
  expect(database.prepare('SELECT outcome FROM audit WHERE id = 7').get()).toEqual({ outcome: 'detached' })
  database.close()
})

test('waits for another process that is creating the database', async () => {
  const writer = new Worker(
    `const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
     const { DatabaseSync } = process.getBuiltinModule('node:sqlite')
     const database = new DatabaseSync(workerData)
     database.exec('BEGIN IMMEDIATE')
     parentPort.postMessage('locked')
     setTimeout(() => database.close(), 300)`,
    { eval: true, workerData: join(folder, 'swarmdeck.db') },
  )
  await once(writer, 'message')
  openDatabase(folder).close()
  await once(writer, 'exit')
  expect(other.prepare('PRAGMA journal_mode').get()).toEqual({ journal_mode: 'wal' })
})

test('advises freeing space, not moving the file, if the disk is full', () => {
  const exec = vi.spyOn(DatabaseSync.prototype, 'exec')
  exec.mockImplementation(function (this: DatabaseSync, sql: string) {
    exec.mockRestore()
    this.exec(`${sql}; PRAGMA max_page_count = 2`)
  })
  expect(() => openDatabase(folder)).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(/^Free up space/) }),
  )
})
