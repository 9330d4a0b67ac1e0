import { expect, test } from 'vitest'
import { createRetryLimit, toResticError } from './resticErrors.ts'

const retry = (request: string, reason: string): string =>
  `${request} returned error, retrying after 1.2s: ${reason}`
const item = (message: string): string =>
  JSON.stringify({ message_type: 'error', error: { message }, during: 'restore', item: '/volume/payroll' })

test.each([
  [
    1,
    item('decrypting blob <data/43caa862> from 0e5c887c failed: ciphertext verification failed'),
    'backup.damaged',
  ],
  [1, item('id cd87feea not found in repository'), 'backup.damaged'],
  [12, 'Fatal: wrong password or no key found', 'backup.damaged'],
  [10, 'Fatal: repository does not exist', 'backup.notFound'],
  [
    1,
    `${retry('List(data)', 'dial tcp 192.0.2.1:443: i/o timeout')}\nFatal: repository contains errors`,
    'backup.destinationRefused',
  ],
  [
    1,
    'Load(<index/0e5c887c>, 0, 0) failed: Access Denied.\nFatal: repository contains errors',
    'backup.destinationRefused',
  ],
  [
    null,
    retry('Save(<data/0e5c887c>)', 'Storage backend has reached its minimum free drive threshold.'),
    'backup.destinationFull',
  ],
  [1, item('write /volume/payroll: no space left on device'), 'operation.failed'],
  [11, 'Load(<lock/0e5c887c>) failed: key does not exist', 'backup.destinationRefused'],
  [137, '', 'operation.failed'],
])('exit code %s with “%s” is %s', (code, stderr, expected) => {
  const error = toResticError({ code, stderr }, { destination: 's3', node: 'node1' })
  expect(error.code).toBe(expected)
  expect(JSON.stringify(error.toData())).not.toMatch(/payroll|192\.0/)
})

test.each([
  ['Cannot download file, download bandwidth or transaction (Class B) cap exceeded.', 'daily download'],
  ['Cannot upload files, storage cap exceeded.', 'storage cap'],
  ['User: arn:aws:iam::1:user/ana is not authorized to perform: s3:ListBucket', 'denied a request'],
])('reports “%s” instead of the errors that follow from it', (reason, expected) => {
  const stderr = `${item(reason)}\n${item('lchown /volume/payroll: no such file or directory')}`
  expect(toResticError({ code: 1, stderr }, { destination: 's3', node: 'node1' }).message).toContain(expected)
})

test('gives up after 45 seconds of retries, unless one of them succeeds', () => {
  let now = 0
  const isHopeless = createRetryLimit(() => now)
  const failsAt = (seconds: number): boolean => {
    now = seconds * 1000
    return isHopeless(retry('Save(<data/0e5c887c>)', 'EOF'))
  }
  expect([failsAt(0), failsAt(40)]).toEqual([false, false])
  isHopeless('Save(<data/0e5c887c>) operation successful after 2 retries')
  expect([failsAt(50), failsAt(90), failsAt(96)]).toEqual([false, false, true])
})
