// Runs the listing script with the local shell and `stat`.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { listScript, readStat } from './listFolder.ts'

const folder = mkdtempSync(join(tmpdir(), 'files-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test.runIf(process.platform === 'linux')('lists unusual file names and link targets', () => {
  const odd = ['-rf', 'a b', "it's", 'two\nlines', 'ü$(id)', '.hidden', '..twice', 'x|y']
  for (const name of odd) writeFileSync(join(folder, name), name)
  mkdirSync(join(folder, 'sub'), { mode: 0o750 })
  symlinkSync('sub', join(folder, 'to folder'))
  symlinkSync('gone//away', join(folder, 'to nothing'))
  const said = execFileSync('sh', ['-c', listScript, 'sh', folder], { encoding: 'utf8' })
  const files = readStat(said)
  expect(files.map(({ name }) => name).toSorted()).toEqual(
    ['.', 'sub', 'to folder', 'to nothing', ...odd].toSorted(),
  )
  const of = (name: string) => files.find((each) => each.name === name)
  expect(of('two\nlines')).toMatchObject({ kind: 'file', bytes: 9, opens: false })
  expect(of('sub')).toMatchObject({ kind: 'folder', mode: 0o750, opens: true })
  expect(of('to folder')).toMatchObject({ kind: 'link', target: 'sub', opens: true })
  expect(of('to nothing')).toMatchObject({ kind: 'link', target: 'gone//away', opens: false })
})

test.runIf(process.platform === 'linux')('does not interpret the path as shell code', () => {
  const path = join(folder, '$(touch pwned); ls')
  expect(() => execFileSync('sh', ['-c', listScript, 'sh', path], { stdio: 'pipe' })).toThrow()
})
