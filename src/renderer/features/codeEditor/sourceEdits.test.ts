import { describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { problem, source } from '#testing/stacks/stackFixtures.ts'
import { findNextProblem, formatProblemCounts, sortProblems } from '../stacks/editor/problemOrder.ts'
import { findComposeFiles, readFiles } from '../stacks/editor/readFiles.ts'
import {
  moveFileUp,
  validatePath,
  renameFile,
  withMerged,
  withoutFile,
  withProfile,
  withVariable,
} from './sourceEdits.ts'

const file = (path: string, text = '') => ({ path, text, encoding: 'utf8' as const })
const two: StackSource = { ...source(), files: [file('a.yml'), file('b.yml')], compose: ['a.yml', 'b.yml'] }

describe('editing a source', () => {
  it('changes the merge order and always keeps one Compose file', () => {
    expect(moveFileUp(two, 'b.yml').compose).toEqual(['b.yml', 'a.yml'])
    expect(withMerged(two, 'b.yml', false).compose).toEqual(['a.yml'])
    expect(withMerged({ ...two, compose: ['a.yml'] }, 'a.yml', false).compose).toEqual(['a.yml'])
    expect(withoutFile({ ...two, compose: ['a.yml'] }, 'a.yml')).toBeNull()
    expect(renameFile(two, 'a.yml', 'c.yml')).toMatchObject({ compose: ['c.yml', 'b.yml'] })
  })
  it('requires unique paths inside the folder', () => {
    expect(validatePath(two, 'a.yml')).toBe('A file named a.yml already exists.')
    expect(validatePath(two, 'a.yml', 'a.yml')).toBeNull()
    expect(validatePath(two, '../x')).not.toBeNull()
    expect(validatePath(two, '/etc/x')).not.toBeNull()
  })
  it('sets and clears variables and profiles', () => {
    expect(withVariable(withVariable(two, 'A', '1'), 'A', null).env).toEqual({})
    expect(withProfile(two, 'debug', true).profiles).toEqual(['debug'])
  })
})

describe('selected files', () => {
  it('use the topmost Compose file as the main file and merge its override file', () => {
    const paths = ['shop/docker-compose.override.yml', 'shop/docker-compose.yml', 'ci.yml', 'README.md']
    expect(findComposeFiles(paths)).toEqual({
      root: 'shop/',
      compose: ['docker-compose.yml', 'docker-compose.override.yml'],
    })
    expect(() => findComposeFiles(['README.md'])).toThrow('None of the selected files')
  })
  it.each(['compose.override.yml', 'docker-compose.override.yaml'])(
    'include %s next to compose.yaml, as Compose does',
    (override) => {
      const { compose } = findComposeFiles(['compose.yaml', override, 'docs/compose.override.yml'])
      expect(compose).toEqual(['compose.yaml', override])
    },
  )
  it('are read as text, or as base64 if binary', async () => {
    const [text, bytes, utf16] = await readFiles([
      { path: 'a', file: new File(['über'], 'a') },
      { path: 'b', file: new File([new Uint8Array([0xff, 0xfe, 0])], 'b') },
      { path: 'c.yml', file: new File([new Uint8Array([0xff, 0xfe, 0x61, 0])], 'c.yml') },
    ])
    expect(text).toEqual({ path: 'a', text: 'über', encoding: 'utf8' })
    expect(bytes).toEqual({ path: 'b', text: '//4A', encoding: 'base64' })
    expect(utf16).toEqual({ path: 'c.yml', text: 'a', encoding: 'utf8' })
  })
})

describe('problems', () => {
  const place = (line: number, path = 'a.yml') => ({
    file: path,
    line,
    column: 1,
    endLine: line,
    endColumn: 2,
  })
  const list = [
    problem({ severity: 'warning', message: 'w', place: place(1) }),
    problem({ message: 'late', place: place(9) }),
    problem({ message: 'other', place: place(2, 'b.yml') }),
    problem({ message: 'early', place: place(4) }),
  ]
  it('are sorted by severity, then position', () => {
    expect(sortProblems(list, two).map(({ message }) => message)).toEqual(['early', 'late', 'other', 'w'])
    expect(formatProblemCounts(list)).toBe('3 errors, 1 warning')
  })
  it('are navigated from the cursor across files, wrapping around', () => {
    const from = (line: number, path = 'a.yml', back = false) =>
      findNextProblem(list, two, { file: path, line, column: 1 }, back)?.message
    expect(from(1)).toBe('early')
    expect(from(9)).toBe('other')
    expect(from(2, 'b.yml')).toBe('w')
    expect(from(4, 'a.yml', true)).toBe('w')
    expect(from(1, 'a.yml', true)).toBe('other')
  })
})
