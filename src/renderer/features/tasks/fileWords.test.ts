import { expect, test } from 'vitest'
import { rightsOf } from './fileWords.ts'

test('formats permissions like ls -l', () => {
  expect(rightsOf({ kind: 'folder', mode: 0o755 })).toBe('drwxr-xr-x')
  expect(rightsOf({ kind: 'folder', mode: 0o1777 })).toBe('drwxrwxrwt')
  expect(rightsOf({ kind: 'file', mode: 0o4755 })).toBe('-rwsr-xr-x')
  expect(rightsOf({ kind: 'file', mode: 0o2640 })).toBe('-rw-r-S---')
})
