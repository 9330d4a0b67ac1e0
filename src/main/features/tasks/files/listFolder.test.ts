// Runs the listing script with the local shell and `stat`.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { listScript, parseStatOutput } from './listFolder.ts'

const folder = mkdtempSync(join(tmpdir(), 'files-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('lists unusual file names and link targets', { tags: 'linux' }, () => {
  const unusualNames = ['-rf', 'a b', "it's", 'two\nlines', 'ü$(id)', '.hidden', '..twice', 'x|y']
  for (const name of unusualNames) writeFileSync(join(folder, name), name)
  mkdirSync(join(folder, 'sub'), { mode: 0o750 })
  symlinkSync('sub', join(folder, 'to folder'))
  symlinkSync('gone//away', join(folder, 'to nothing'))
  const output = execFileSync('sh', ['-c', listScript, 'sh', folder], { encoding: 'utf8' })
  const files = parseStatOutput(output)
  expect(files.map(({ name }) => name).toSorted()).toEqual(
    ['.', 'sub', 'to folder', 'to nothing', ...unusualNames].toSorted(),
  )
  const findFile = (name: string) => files.find((each) => each.name === name)
  expect(findFile('two\nlines')).toMatchObject({ kind: 'file', bytes: 9, opens: false })
  expect(findFile('sub')).toMatchObject({ kind: 'folder', mode: 0o750, opens: true })
  expect(findFile('to folder')).toMatchObject({ kind: 'link', target: 'sub', opens: true })
  expect(findFile('to nothing')).toMatchObject({ kind: 'link', target: 'gone//away', opens: false })
})

test('does not interpret the path as shell code', { tags: 'linux' }, () => {
  const path = join(folder, '$(touch pwned); ls')
  expect(() => execFileSync('sh', ['-c', listScript, 'sh', path], { stdio: 'pipe' })).toThrow()
})
