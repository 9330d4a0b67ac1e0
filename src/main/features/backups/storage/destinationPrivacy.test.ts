import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import type { Access } from '#shared/access/access.ts'
import { AppError } from '#shared/errors.ts'
import { backupLocation } from '#shared/model/data/backupDestination.ts'
import { destinationState } from '#shared/storage/backupOverview.ts'
import { maskError, openMaskedStorage, visibleDestination } from './destinationPrivacy.ts'
import type { BackupStorage } from './storage.ts'
import { createS3Storage } from './s3Storage.ts'

const { signal } = new AbortController()
const PRIVATE = /acme|AKIAKEY|127\.0\.0|archivist/i
const bucket = {
  kind: 's3',
  url: 'http://127.0.0.1:9',
  region: 'r',
  bucket: 'acme.vault',
  folder: '',
  accessKey: 'AKIAKEY',
} as const
const ssh = backupLocation.parse({
  kind: 'ssh',
  path: '/home/archivist',
  endpoint: { kind: 'ssh', host: 'acme-nas', user: 'archivist' },
})
const failure = (work: Promise<unknown>) =>
  work.then(
    () => null,
    (error: unknown) => (error instanceof AppError ? error.toData() : null),
  )

test.each(['NoSuchBucket', 'InvalidAccessKeyId', 'AccessDenied', 'SomethingElse'])(
  'the S3 error %s does not reveal the address, bucket or key',
  async (code) => {
    const body = `<Error><Code>${code}</Code><Message>AKIAKEY may not use acme.vault</Message></Error>`
    const s3 = createS3Storage(bucket, 'secret', {
      send: async () => new Response(body, { status: 403 }),
      maxAttempts: 1,
    })
    const originals: AppError[] = []
    const place = await openMaskedStorage(
      { name: 'offsite', place: bucket, encrypted: false },
      async () => s3,
      (error) => originals.push(error),
    )
    const error = await failure(place.list('', signal))
    expect(error?.code).toBe('backup.destinationRefused')
    expect(JSON.stringify(error)).not.toMatch(PRIVATE)
    expect(originals[0]?.message).toMatch(PRIVATE)
  },
)

test('masks SSH errors from the destination, but not from the node', async () => {
  const destination = { name: 'nas', place: ssh, encrypted: false }
  const refused = new AppError('ssh.authFailed', 'archivist@127.0.0.2 refused the key.', {
    details: { host: 'acme-nas' },
  })
  const error = await failure(
    openMaskedStorage(
      destination,
      () => Promise.reject(refused),
      () => {},
    ),
  )
  expect(error?.code).toBe('ssh.authFailed')
  expect(JSON.stringify(error)).not.toMatch(PRIVATE)

  const nodeError = new AppError('link.lost', 'node2 went away.')
  async function* data(): AsyncIterable<Uint8Array> {
    yield Buffer.from('a')
    throw nodeError
  }
  const reader: BackupStorage = {
    ...createS3Storage(bucket, 'secret', { send: () => Promise.reject(nodeError), maxAttempts: 1 }),
    write: async (_, source) => void (await buffer(source)),
  }
  const place = await openMaskedStorage(
    destination,
    async () => reader,
    () => {},
  )
  await expect(place.write('a', data(), signal)).rejects.toBe(nodeError)
})

test.each([bucket, ssh])(
  'hides the address of a $kind destination from viewers and cluster-scoped tokens',
  (place) => {
    const message =
      place.kind === 's3'
        ? 'There is no bucket acme.vault.'
        : 'There is no folder /home/archivist on archivist@127.0.0.2:22.'
    const problem = new AppError('backup.destinationRefused', message).toData()
    const state = {
      name: 'offsite',
      place,
      encrypted: false,
      seenAt: null,
      problem,
      copies: 1,
      storedBytes: 1,
    }
    const shownTo = (role: Access['role'], clusters: Access['clusters']) =>
      visibleDestination(state, {
        via: 'rest',
        user: 'x',
        access: { id: 'x', role, clusters, stacks: null, find: () => ({}), checkSource: () => {} },
      })
    for (const shown of [shownTo('viewer', null), shownTo('admin', new Set(['a']))])
      expect(JSON.stringify(destinationState.parse(shown))).not.toMatch(PRIVATE)
    expect(shownTo('operator', null)).toEqual(state)
  },
)

test('masks the access key in any message, and does not blame a backup for a failed SSH command', () => {
  const mask = (error: AppError, place: typeof ssh) =>
    maskError(error, { name: 'nas', place, encrypted: false })
  expect(mask(new AppError('backup.destinationRefused', 'AKIAKEY has expired.'), bucket).message).not.toMatch(
    PRIVATE,
  )
  expect(mask(new AppError('host.commandFailed', 'cat failed.'), ssh).code).toBe('backup.destinationRefused')
})

test.each([
  [ssh, 'ssh.unreachable', 'acme-nas: ECONNREFUSED', 'The SSH host of “acme-nas” is not responding.'],
  [
    ssh,
    'backup.destinationFull',
    'There is no space left in /home/archivist on archivist@127.0.0.2:22.',
    'There is no space left in the folder of “acme-nas”.',
  ],
  [
    bucket,
    'backup.destinationRefused',
    'There is no bucket named acme.vault at http://127.0.0.1:9.',
    'There is no such bucket at the S3 server of “acme-nas”.',
  ],
] as const)('a masked error reads as a sentence: %#', (place, code, message, masked) => {
  expect(maskError(new AppError(code, message), { name: 'acme-nas', place, encrypted: false }).message).toBe(
    masked,
  )
})
