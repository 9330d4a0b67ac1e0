import { expect, test } from 'vitest'
import { destinationState } from '../../../testing/renderer/backupFixtures.ts'
import { nameDestination } from './destinationValues.ts'

const saved = [destinationState({ name: 'Vault', place: { kind: 'folder', path: '/mnt/vault' } })]

test.each([
  ['/mnt/vault/', { name: 'Vault', isNew: false }],
  ['/media/vault', { name: 'vault-2', isNew: true }],
  ['D:\\Backups\\', { name: 'Backups', isNew: true }],
  ['~', { name: 'backups', isNew: true }],
])('names the folder %s', (path, expected) => {
  expect(nameDestination({ kind: 'folder', path }, saved)).toEqual(expected)
})
