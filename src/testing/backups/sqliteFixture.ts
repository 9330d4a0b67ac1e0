// A volume in a temporary folder, and a `SqliteGuard` that runs its real scripts there.
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { SqliteGuard, type SqliteSource } from '../../main/features/backups/sqlite/sqliteGuard.ts'
import { createLocalShell } from '../storage/localShell.ts'

/**
 * `database FILE TEXT` writes one page with SQLite's header. `fake PROGRAM SCRIPT` replaces a program, and
 * `idle_for SECONDS` stops the clock that far ahead.
 */
const FUNCTIONS = `database() { printf 'SQLite format 3\\0%-496s' "$2" >"$1"; }
fake() { printf '#!/bin/sh\\n%s\\n' "$2" >"bin/$1"; chmod +x "bin/$1"; }
idle_for() { fake date "echo $(($(date +%s) + $1))"'\${1#+%s}'; }`

export function createSqliteVolume(setup: string, source: Partial<SqliteSource> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-sqlite-'))
  onTestFinished(() => void execFileSync('rm', ['-rf', root]))
  const sh = (script: string): string =>
    execFileSync('sh', ['-ec', `${FUNCTIONS}\n${script}`], { cwd: root, encoding: 'latin1' })
  sh(`mkdir volume copies bin; idle_for 0\n${setup}`)
  const shell = createLocalShell('data', root, join(root, 'bin'))
  const events: string[] = []
  /** Scripts that run at the start and the end of each pause, like an app that never stops writing. */
  const app = { beforePause: '', afterPause: '' }
  const guard = new SqliteGuard({
    volume: '/srv/app',
    isFile: false,
    isShared: false,
    openShell: async () => shell,
    async whilePaused(work) {
      sh(app.beforePause)
      events.push('pause')
      try {
        return await work()
      } finally {
        events.push('unpause')
        sh(app.afterPause)
      }
    },
    ...source,
  })
  return { root, sh, shell, guard, events, app }
}
