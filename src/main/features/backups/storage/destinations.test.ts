import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { destinationDraft } from '#shared/model/data/backupDestination.ts'
import { MemoryStorage } from '#testing/backups/memoryStorage.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { OpenHost } from '#core/hosts/host.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import * as repositories from '../restic/repository.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { Destinations, MARKER_FILE } from './destinations.ts'
import { createDestinationStore } from './destinationStore.ts'
import * as s3 from './s3Storage.ts'
import * as ssh from './sshStorage.ts'

const { signal } = new AbortController()
const bucket = {
  kind: 's3',
  url: 'https://s3.test',
  region: 'a',
  bucket: 'backups',
  folder: '',
  accessKey: 'a',
}
const unexpected = (): never => {
  throw new Error('the test did not expect this')
}

let homeDir: string
let storage: MemoryStorage
let destinations: Destinations
const openHost = vi.fn<OpenHost>(() => fakeHost({}))
beforeEach(() => {
  homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-home-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true }))
  storage = new MemoryStorage()
  vi.spyOn(s3, 'createS3Storage').mockReturnValue(storage)
  vi.spyOn(ssh, 'createSshStorage').mockReturnValue(storage)
  const database = openMemoryDatabase()
  const safe = { persistent: false, reason: null, seal: unexpected, open: unexpected }
  destinations = new Destinations({
    destinationStore: createDestinationStore(database),
    secrets: new Secrets(database, safe, () => {}),
    openHost,
    homeDir,
    fetch: unexpected,
  })
})

const save = (changes: object, isNew = false) =>
  destinations.save(destinationDraft.parse({ name: 'nas', place: bucket, ...changes }), isNew, signal)
const add = (changes = {}) => save({ secretKey: 'key', passphrase: 'correct horse', ...changes }, true)

test.each([
  ['a new destination with the same name', { name: 'NAS', secretKey: 'other' }, true, 'name'],
  ['another passphrase', { passphrase: 'another horse' }, false, 'passphrase'],
  [
    'the stored key for another server',
    { place: { ...bucket, url: 'https://other.test' } },
    false,
    'secretKey',
  ],
  ['the stored key for another account', { place: { ...bucket, accessKey: 'b' } }, false, 'secretKey'],
  [
    'incremental backups without a passphrase',
    { name: 'b', secretKey: 'k', incremental: true },
    true,
    'passphrase',
  ],
  [
    'incremental backups in a folder',
    {
      place: { kind: 'ssh', path: '/a', endpoint: { kind: 'ssh', host: 'a.test', user: 'a' } },
      incremental: true,
    },
    false,
    'incremental',
  ],
])('refuses %s', async (_, changes, isNew, field) => {
  await add()
  await expect(save(changes, isNew)).rejects.toMatchObject({ field })
  expect([destinations.secretKey('nas'), destinations.passphrase('nas')]).toEqual(['key', 'correct horse'])
})

test('repeats a failed connection, but a rejected login only after a save', async () => {
  const place = { kind: 'ssh', path: '/a', endpoint: { kind: 'ssh', host: 'a.test', user: 'a' } }
  await save({ place }, true)
  const read = vi.spyOn(storage, 'read')
  for (const code of ['ssh.unreachable', 'ssh.authFailed'] as const)
    read.mockImplementationOnce(() => {
      throw new AppError(code, 'No.')
    })
  for (const code of ['ssh.unreachable', 'ssh.authFailed', 'ssh.authFailed'])
    await expect(destinations.open('nas', signal)).rejects.toMatchObject({ code })
  await save({ place })
  await destinations.open('nas', signal)
})

test('keeps the encryption and the secrets if an edit omits them, and forgets them on removal', async () => {
  await add()
  expect(await save({})).toMatchObject({ encrypted: true })
  expect([destinations.secretKey('nas'), destinations.passphrase('nas')]).toEqual(['key', 'correct horse'])
  await destinations.remove('nas')
  expect([destinations.secretKey('nas'), destinations.passphrase('nas')]).toEqual([null, null])
})

test('does not send the stored SSH password to another host', async () => {
  const at = (host: string, auth: object) => ({
    place: { kind: 'ssh', path: '/backups', endpoint: { kind: 'ssh', host, user: 'ann', auth } },
  })
  openHost.mockClear()
  await save(at('nas.test', { kind: 'password', password: 'secret' }), true)
  for (const host of ['nas.test', 'other.test']) await save(at(host, { kind: 'password' }))
  expect(openHost.mock.calls.map(([, { hops }]) => hops)).toEqual([['secret'], ['secret'], [null]])
})

test.each<[string, () => unknown]>([
  ['changes', () => (storage.onWrite = (_, data) => data.subarray(1))],
  ['does not list', () => vi.spyOn(storage, 'list').mockResolvedValue([])],
])('does not save a destination that %s the test file', async (_, arrange) => {
  arrange()
  await expect(add()).rejects.toThrow('could not be read back')
  expect(() => destinations.find('nas')).toThrow('There is no')
})

test('accepts only the passphrase of the existing incremental backups', async () => {
  vi.spyOn(repositories, 'opensRepository').mockImplementation(
    async (passphrase) => passphrase === 'correct horse',
  )
  const restic = { repository: '.restic/prod/uploads/0123abcd-1', passwordHash: '', snapshotBytes: 1 }
  const manifest = backupAt('2026-01-01T00:00:00.000Z', { format: 2, restic, sha256: 'a'.repeat(64) })
  await storage.write('prod/uploads/2026-01-01T000000Z.json', chunksToStream(JSON.stringify(manifest)))
  await expect(add({ passphrase: 'another horse' })).rejects.toMatchObject({ field: 'passphrase' })
  await add()
})

test('does not use the empty mount point of a disk', async () => {
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-destination-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  await save({ place: { kind: 'folder', path } }, true)
  await destinations.open('nas', signal)
  rmSync(join(path, MARKER_FILE))
  await expect(destinations.open('nas', signal)).rejects.toThrow('may not be mounted')
})

test('creates a new folder in the home folder, but not below a possible mount point', async () => {
  mkdirSync(join(homeDir, 'nas'))
  await expect(save({ place: { kind: 'folder', path: '~/nas/backups' } }, true)).rejects.toThrow(
    'does not exist',
  )
  await expect(save({ place: { kind: 'folder', path: '~/backups' } }, true)).resolves.toMatchObject({
    name: 'nas',
  })
})

test('a lost passphrase must be entered again before the destination is saved', async () => {
  const saved = await add()
  expect(destinations.lacksPassphrase(saved)).toBe(false)
  const passphrase = vi.spyOn(destinations, 'passphrase').mockReturnValue(null)
  await expect(save({})).rejects.toMatchObject({ code: 'input.invalid', field: 'passphrase' })
  await save({ passphrase: 'correct horse' })
  passphrase.mockRestore()
  await save({})
})
