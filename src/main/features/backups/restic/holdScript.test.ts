// @module-tag linux
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { holdScript, toWatchList } from './holdScript.ts'

/** Follows each of restic's reports with a line that the script passes on. */
const FAKE_RESTIC = String.raw`restic() {
  ! grep -qxF [ "$4" || return 1
  for item in /volume/a.db /volume/a.db-wal /volume/film /volume/; do
    echo "{\"message_type\":\"verbose_status\",\"action\":\"new\",\"item\":\"$item\",\"duration\":0}"; echo "$item"
  done
  return 3
}`

function run(restic: string, files: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-hold-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  // BusyBox has pipefail, but older versions of dash do not.
  const { stdout, status } = spawnSync('bash', ['-c', `${restic}\n${holdScript('restic', folder)}`], {
    input: toWatchList(files),
    encoding: 'utf8',
    timeout: 20_000,
  })
  return [stdout.trim().replaceAll('\n', ' '), status]
}

test('ends the pause after the last file of the database, and passes the exit code on', () => {
  expect(run(FAKE_RESTIC, ['volume/a.db', 'volume/a.db-wal'])).toEqual([
    'held /volume/a.db read /volume/a.db-wal /volume/film /volume/',
    3,
  ])
})

test('ends the pause after the top folder if a file is not reported', () => {
  expect(run(FAKE_RESTIC, ['volume/a.db', 'volume/<b>.db'])[0]).toMatch(/film read \/volume\/$/)
})

test('exits if restic fails before it waits', () => {
  expect(run('restic() { return 11; }', [])).toEqual(['', 11])
})

test('makes restic fail if it is not released in time', () => {
  expect(run(`timeout() { return 124; }\n${FAKE_RESTIC}`, [])).toEqual(['held', 1])
})
