import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { openDatabase } from './database.ts'
import { createLease } from './crossProcessLease.ts'

let folder = ''
let database: DatabaseSync
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-lease-'))
  database = openDatabase(folder)
})
afterEach(() => {
  database.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Simulates another process holding the lease. */
const write = (pid: number | undefined, at = new Date()): void =>
  void database
    .prepare('INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?)')
    .run('background', `${pid} other`, 'desktop', at.toISOString())

it('is acquired only after the current holder releases it', async () => {
  write(process.ppid)
  const own = createLease(database, 'background', 'browser', () => {}, { renewIntervalMs: 10 })
  const changed = vi.fn()
  own.onChange(changed)
  expect([own.held, own.holder()]).toEqual([false, 'desktop'])
  database.exec('DELETE FROM leases')
  await vi.waitFor(() => expect(own.held).toBe(true))
  expect(own.holder()).toBe('browser')
  // Another process took the lease while the computer slept.
  write(process.ppid)
  await vi.waitFor(() => expect(own.held).toBe(false))
  expect(changed).toHaveBeenCalledTimes(2)
  own.close()
  expect(own.holder()).toBe('desktop')
})

it('becomes available if its holder is killed, stops renewing it or releases it', () => {
  const { pid } = spawnSync(process.execPath, ['--version'])
  write(pid)
  const afterKilled = createLease(database, 'background', 'browser', () => {})
  expect(afterKilled.held).toBe(true)
  afterKilled.close()
  expect(afterKilled.holder()).toBe(null)
  write(process.ppid, new Date(Date.now() - 90_000))
  const afterHanging = createLease(database, 'background', 'browser', () => {})
  expect(afterHanging.held).toBe(true)
  afterHanging.close()
})

it('does not count as held after a sleep until it is renewed', () => {
  const own = createLease(database, 'background', 'browser', () => {})
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000)
  expect(own.held).toBe(false)
  clock.mockRestore()
  own.close()
})
