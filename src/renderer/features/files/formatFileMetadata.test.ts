import { expect, test } from 'vitest'
import { formatPermissions } from './formatFileMetadata.ts'

test('formats permissions like ls -l', () => {
  expect(formatPermissions({ kind: 'folder', mode: 0o755 })).toBe('drwxr-xr-x')
  expect(formatPermissions({ kind: 'folder', mode: 0o1777 })).toBe('drwxrwxrwt')
  expect(formatPermissions({ kind: 'file', mode: 0o4755 })).toBe('-rwsr-xr-x')
  expect(formatPermissions({ kind: 'file', mode: 0o2640 })).toBe('-rw-r-S---')
})
