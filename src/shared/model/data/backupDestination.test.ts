import { expect, it } from 'vitest'
import { backupLocation } from './backupDestination.ts'

it('accepts a folder from Explorer’s “Copy as path”, but no relative one', () => {
  expect(backupLocation.parse({ kind: 'folder', path: '"D:\\My backups"' })).toMatchObject({
    path: 'D:\\My backups',
  })
  expect(backupLocation.safeParse({ kind: 'folder', path: '"backups"' }).success).toBe(false)
})
