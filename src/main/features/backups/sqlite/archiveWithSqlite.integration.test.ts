// @module-tag linux
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { createSqliteVolume } from '#testing/backups/sqliteFixture.ts'
import { archiveWithSqlite } from './archiveWithSqlite.ts'

const { signal } = new AbortController()
type Volume = ReturnType<typeof createSqliteVolume>

/** Backs up the volume and unpacks the archive into `restored`. Returns the names of its files. */
async function backUp({ root, sh, guard, events }: Volume, duringRead = ''): Promise<string[]> {
  async function* pack(parent: string): AsyncGenerator<Uint8Array> {
    if (parent === '.') {
      events.push('read')
      sh(duringRead)
    }
    yield execFileSync('tar', ['--format=pax', '--sort=name', '-c', 'volume'], { cwd: join(root, parent) })
  }
  const sources = {
    readCompressed: () => pack('.'),
    readPlain: () => pack('.'),
    readCopies: () => pack('copies'),
    compress: (plain: AsyncIterable<Uint8Array>) => plain,
  }
  const input = await buffer(archiveWithSqlite(guard, sources, signal))
  const names = execFileSync('tar', ['-xv', '--one-top-level=restored'], {
    cwd: root,
    input,
    encoding: 'utf8',
  })
  return names.split('\n').filter((name) => /[^/]$/.test(name))
}

test('saves a busy database and its log as they were during the pause, and reads the rest afterward', async () => {
  const volume = createSqliteVolume('database volume/app.db old; echo film >volume/film')
  volume.app.beforePause =
    'database volume/app.db paused; echo paused >volume/app.db-wal; chmod 640 volume/app.db'
  volume.app.afterPause = 'database volume/app.db later; echo later >volume/app.db-wal'

  expect(await backUp(volume)).toEqual(['volume/app.db', 'volume/app.db-wal', 'volume/film'])

  expect(volume.sh('cd restored/volume; grep -c paused app.db app.db-wal; stat -c %a app.db')).toBe(
    'app.db:1\napp.db-wal:1\n640\n',
  )
  expect(volume.events).toEqual(['pause', 'unpause', 'read'])
  expect(volume.guard.assertConsistent()).toEqual([expect.stringMatching(/^paused [\d.]+ s/)])
})

test.each(['wal', 'journal'])('omits a -%s file that appeared after the pause', async (suffix) => {
  const volume = createSqliteVolume('database volume/app.db old')
  volume.app.afterPause = `echo later >volume/app.db-${suffix}`
  expect(await backUp(volume)).toEqual(['volume/app.db'])
})

test('copies an idle database without a pause, and keeps that copy if it is written later', async () => {
  const volume = createSqliteVolume('database volume/app.db old; idle_for 60')
  await backUp(volume, 'database volume/app.db later')
  expect(volume.sh('grep -c old restored/volume/app.db')).toBe('1\n')
  expect(volume.events).toEqual(['read'])
  expect(volume.guard.assertConsistent()).toEqual([])
})

test('copies an idle database again if it is written during the copy, and drops its earlier log', async () => {
  const volume = createSqliteVolume(`database volume/app.db old; echo old >volume/app.db-wal; idle_for 60
    fake cp '/bin/cp "$@"; case $2 in *-wal) rm "$2" ;; esac'`)
  expect(await backUp(volume)).toEqual(['volume/app.db'])
  expect(volume.events).toContain('pause')
})

test('recognizes databases by their header or log, with any name', async () => {
  const volume = createSqliteVolume(`cd volume; long=$(printf %0120d 0); mkdir $long
    for name in "$(printf 'line\\nbreak')" "$(printf 'caf\\351')" "it's \\$(touch pwned)" my-wal $long/state; do database "$name" old; done
    head -c 512 /dev/urandom >encrypted; echo old >encrypted-wal; head -c 512 /dev/urandom >other; ln my-wal z-link`)
  const before = volume.sh('cd volume; find . -type f ! -name other -exec md5sum {} + | sort')
  await backUp(volume, 'find volume -type f -exec truncate -s 0 {} +')
  expect(volume.sh('cd restored/volume; find . -type f -size +0 -exec md5sum {} + | sort')).toBe(before)
  expect(volume.sh('find . -name pwned')).toBe('')
})

test.each([
  [
    'the copies would fill the disk',
    `fake stat 'if [ $1 = -f ]; then echo 1 1000; else /usr/bin/stat "$@"; fi'`,
    '',
    'temporary copy',
  ],
  ['the copy fails', "fake cp 'exit 1'", '', 'temporary copy'],
  [
    'writes continue during the pause',
    `fake cp 'echo more >>volume/app.db-wal; /bin/cp "$@"'`,
    '',
    'writes continued',
  ],
  ['it was idle for months', 'idle_for 9000000', 'rm bin/date; database volume/app.db later', 'writes began'],
])('saves the other files and names the database if %s', async (_, setup, duringRead, cause) => {
  const volume = createSqliteVolume(`database volume/app.db old; echo film >volume/film; ${setup}`)
  expect(await backUp(volume, duringRead)).toEqual(expect.arrayContaining(['volume/app.db', 'volume/film']))
  expect(volume.guard.isInconsistent).toBe(true)
  expect(() => volume.guard.assertConsistent()).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(cause),
      hint: expect.stringContaining('/srv/app/app.db'),
    }),
  )
})

test('names a busy database whose journal is outside the mount', async () => {
  const volume = createSqliteVolume('rmdir volume; database volume old', { isFile: true })
  expect(await backUp(volume)).toEqual(['volume'])
  expect(() => volume.guard.assertConsistent()).toThrow('does not include the journal')
})

test('does not treat a failed search as a volume without databases', async () => {
  const volume = createSqliteVolume("database volume/app.db old; fake awk 'exit 2'")
  await expect(backUp(volume)).rejects.toMatchObject({ code: 'host.commandFailed' })
})

test('still backs up on a node that has no image with a shell, and says so', async () => {
  const openShell = async () => null
  const volume = createSqliteVolume('echo film >volume/film', { openShell })
  expect(await backUp(volume)).toEqual(['volume/film'])
  expect(volume.guard.assertConsistent()).toEqual([expect.stringContaining('not checked for SQLite')])
})
