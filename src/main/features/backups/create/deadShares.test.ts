// @module-tag linux
import { expect, test } from 'vitest'
import { shellLine } from '#shared/text/shellQuote.ts'
import { createSqliteVolume } from '#testing/backups/sqliteFixture.ts'
import { probeScript } from './deadShares.ts'

test.each([
  ['/data/db nfs4', 'dead\n'],
  ['/data nfs', 'dead\n'],
  ['/data/db/my\\040nas cifs', 'dead\n'],
  ['/data/db/alive nfs4', ''],
  ['/data/dbs nfs4', ''],
  ['/data/db ext4', ''],
])('probes the shares of /data/db, with the mount %s', (mount, expected) => {
  const { sh } = createSqliteVolume(
    `printf '%s\\n' 'nas:/ ${mount} rw 0 0' >mounts; fake stat 'case $2 in *alive|*040*) ;; *) sleep 2 ;; esac'`,
  )
  const script = probeScript(mount.includes('alive') ? 30 : 0.1, 'mounts')
  expect(sh(`PATH=bin:$PATH ${shellLine(['sh', '-c', script, 'probe', '/data/db'])} 2>/dev/null`)).toBe(
    expected,
  )
})
