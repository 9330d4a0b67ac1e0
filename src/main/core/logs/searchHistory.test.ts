// Runs the search script in a real shell with a fake docker executable.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { buildSearchScript } from './searchHistory.ts'

const folder = mkdtempSync(join(tmpdir(), 'search-'))
afterAll(() => rmSync(folder, { recursive: true }))

writeFileSync(
  join(folder, 'docker'),
  `#!/bin/sh
[ "$1" = ps ] && exit 0
for last; do :; done
printf "2026-01-01T00:00:01Z $last says it's \\033[31mSlow\\033[0m\\n"
echo "2026-01-01T00:00:02Z $last is fine"
echo "2026-01-01T00:00:03Z $last failed: slow" >&2
`,
)
chmodSync(join(folder, 'docker'), 0o755)

it.each([
  [
    { holds: ["it's slow", 'failed'], matchCase: false },
    ['0 e one failed: slow', "0 o one says it's Slow", '1 e two failed: slow', "1 o two says it's Slow"],
  ],
  [{ holds: ['Slow'], matchCase: true }, ["0 o one says it's Slow", "1 o two says it's Slow"]],
  [{ holds: ['nothing'], matchCase: true }, []],
])('finds %j in both streams of each container', (wanted, found) => {
  const script = buildSearchScript(['one', 'two'], { ...wanted, since: '1.5' })
  const env = { PATH: `${folder}:${process.env['PATH']}` }
  const lines = execFileSync('/bin/sh', ['-c', script], { env, encoding: 'utf8' }).split('\n').filter(Boolean)
  expect(lines.map((line) => line.replace(/ 2026\S+/, '')).sort()).toEqual(found)
})
