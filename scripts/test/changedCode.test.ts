import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findChangedCode, findNearbyTests } from './changedCode.ts'

test(
  'lists the committed, edited and new code that origin/main lacks, or nothing without that branch',
  { tags: 'git' },
  async () => {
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
    expect(await findChangedCode(cwd, 'origin/main')).toBeNull()

    git('update-ref', 'refs/remotes/origin/main', 'HEAD')
    expect(await findChangedCode(cwd, 'origin/main')).toEqual([])

    write('new', 'committed.ts')
    git('commit', '-am', 'Second')
    write('new', 'edited.tsx', 'new file.mjs', 'notes.md')
    rmSync(join(cwd, 'deleted.ts'))
    expect(await findChangedCode(cwd, 'origin/main')).toEqual(['committed.ts', 'edited.tsx', 'new file.mjs'])
    expect(await findChangedCode(cwd, 'HEAD')).toEqual(['edited.tsx', 'new file.mjs'])
  },
)

test('selects the unit tests in the folders of the changed files', () => {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-changed-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const folder of ['src/a', 'src/a/nested', 'src/b', 'e2e/shell']) {
    mkdirSync(join(root, folder), { recursive: true })
    for (const name of ['x.ts', 'x.test.ts', 'y.test.tsx', 'x.slow.test.ts'])
      writeFileSync(join(root, folder, name), '')
  }
  expect(findNearbyTests(root, ['src/a/x.ts', 'src/a/x.slow.test.ts', 'e2e/shell/x.ts'])).toEqual([
    'src/a/x.test.ts',
    'src/a/y.test.tsx',
  ])
})
