// @module-tag linux
import { expect, onTestFinished, test, vi } from 'vitest'
import { createSqliteVolume } from '#testing/backups/sqliteFixture.ts'
import type { PreparedRead } from './sqliteGuard.ts'
import { snapshotWithSqlite } from './snapshotWithSqlite.ts'

const { signal } = new AbortController()

/** The snapshots are numbered from 1. */
function backUp(
  { guard, events }: ReturnType<typeof createSqliteVolume>,
  read: PreparedRead = async () => {},
) {
  let count = 0
  const save = async (event: string) => {
    events.push(event)
    return { id: String((count += 1)), bytes: 100, addedBytes: 10, isEmpty: false }
  }
  return snapshotWithSqlite(
    guard,
    {
      create: () => save('create'),
      hold: async () => (events.push('hold'), { read, finish: () => save('upload') }),
      discard: async (snapshots) => void events.push(`discard ${snapshots.map(({ id }) => id).join()}`),
    },
    signal,
  )
}

test('keeps only a snapshot that was read during a pause, which includes neither the start nor the upload', async () => {
  const volume = createSqliteVolume('database volume/app.db old')
  expect(await backUp(volume)).toMatchObject({ id: '2', addedBytes: 20 })
  expect(volume.events).toEqual(['create', 'hold', 'pause', 'unpause', 'upload', 'discard 1'])
  expect(volume.guard.isInconsistent).toBe(false)
})

test('does not pause if no database changed', async () => {
  const volume = createSqliteVolume('database volume/app.db old; idle_for 60')
  expect(await backUp(volume)).toMatchObject({ id: '1' })
  expect(volume.events).toEqual(['create', 'discard '])
})

test('allows for the clock of a file server', async () => {
  const volume = createSqliteVolume('database volume/app.db old; idle_for 60', { isShared: true })
  expect(await backUp(volume)).toMatchObject({ id: '2' })
})

test('pauses again if a write got through', async () => {
  const volume = createSqliteVolume('database volume/app.db old')
  const writes = ['echo write >volume/app.db-wal']
  expect(await backUp(volume, async () => void volume.sh(writes.pop() ?? ''))).toMatchObject({ id: '3' })
  expect(volume.events.at(-1)).toBe('discard 1,2')
  expect(volume.guard.isInconsistent).toBe(false)
})

test('ends the pause after a minute, and names the database', async () => {
  const limit = new AbortController()
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(limit.signal)
  onTestFinished(() => timeout.mockRestore())
  const volume = createSqliteVolume('database volume/app.db old')
  await backUp(volume, async (_, deadline) => {
    limit.abort()
    deadline.throwIfAborted()
  })
  expect(timeout).toHaveBeenCalledWith(60_000)
  expect(volume.events.slice(2, 5)).toEqual(['pause', 'unpause', 'upload'])
  expect(() => volume.guard.assertConsistent()).toThrow('pause limit of 60 s')
})

test('leaves no snapshot if the second one fails', async () => {
  const volume = createSqliteVolume('database volume/app.db old')
  await expect(backUp(volume, () => Promise.reject(new Error('restic failed')))).rejects.toThrow(
    'restic failed',
  )
  expect(volume.events.slice(-2)).toEqual(['unpause', 'discard 1'])
})

test('marks a second database that is written after the pause', async () => {
  const volume = createSqliteVolume('database volume/a.db old')
  volume.app.afterPause = 'database volume/z.db new'
  await backUp(volume)
  expect(() => volume.guard.assertConsistent()).toThrow(/1 SQLite database .* writes began during the backup/)
})
