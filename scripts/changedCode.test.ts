import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findChangedCode } from './changedCode.ts'

test('lists the committed, edited and new code that origin/main lacks, or nothing without that branch', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-changed-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgSign=false']
  const git = (...args: string[]) =>
    execFileSync('git', [...settings.flatMap((each) => ['-c', each]), ...args], { cwd, stdio: 'ignore' })
  const write = (text: string, ...files: string[]) => {
    for (const file of files) writeFileSync(join(cwd, file), text)
  }
  git('init')
  write('old', 'same.ts', 'committed.ts', 'edited.tsx', 'deleted.ts')
  git('add', '.')
  git('commit', '-m', 'First')
  expect(await findChangedCode(cwd)).toBeNull()

  git('update-ref', 'refs/remotes/origin/main', 'HEAD')
  expect(await findChangedCode(cwd)).toEqual([])

  write('new', 'committed.ts')
  git('commit', '-am', 'Second')
  write('new', 'edited.tsx', 'new file.mjs', 'notes.md')
  rmSync(join(cwd, 'deleted.ts'))
  expect(await findChangedCode(cwd)).toEqual(['committed.ts', 'edited.tsx', 'new file.mjs'])
})
