import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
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
