import { expect, test } from 'vitest'
import { destinationState } from '#testing/renderer/backupFixtures.ts'
import { nameDestination, toFormValues, validateValues } from './destinationValues.ts'

const saved = [destinationState({ name: 'Vault', place: { kind: 'folder', path: '/mnt/vault' } })]

test.each([
  ['/mnt/vault/', { name: 'Vault', isNew: false }],
  ['/media/vault', { name: 'vault-2', isNew: true }],
  ['D:\\Backups\\', { name: 'Backups', isNew: true }],
  ['~', { name: 'backups', isNew: true }],
])('names the folder %s', (path, expected) => {
  expect(nameDestination({ kind: 'folder', path }, saved)).toEqual(expected)
})

const place = {
  kind: 's3',
  url: 'https://s3.invalid',
  region: '',
  bucket: 'vault',
  folder: '',
  accessKey: 'a',
} as const
const full = destinationState({ place, encrypted: true })
const incremental = { ...full, incremental: true }
const entered = {
  ...toFormValues(null),
  ...place,
  name: 'a',
  passphrase: 'correct horse',
  repeatedPassphrase: 'correct horse',
}

test.each([
  ['a new bucket', entered, {}, true],
  ['a new bucket, if cleared', { ...entered, incremental: false }, {}, false],
  ['localhost', { ...entered, url: 'http://localhost:9000' }, {}, false],
  ['localhost, if selected', { ...entered, url: 'http://localhost:9000', incremental: true }, {}, true],
  ['the location of a saved destination', entered, { saved: [full] }, false],
  ['the location of a saved incremental destination', entered, { saved: [incremental] }, true],
  ['an edited destination', toFormValues(full), { destination: full }, false],
  ['an edited incremental destination', toFormValues(incremental), { destination: incremental }, true],
  ['a restore', entered, { isForRestore: true }, undefined],
  ['a folder', { ...entered, kind: 'folder', path: '/mnt', incremental: true }, {}, undefined],
] as const)('sets the incremental option for %s', (_, values, options, expected) => {
  const { data, errors } = validateValues(values, options)
  expect({ errors, incremental: data?.incremental }).toEqual({ incremental: expected })
})

test('the same path on the always-on host is another destination', () => {
  const place = { kind: 'folder', path: '/backups' } as const
  expect(nameDestination(place, [{ name: 'disk', place }], 'node1')).toEqual({ name: 'backups', isNew: true })
})
