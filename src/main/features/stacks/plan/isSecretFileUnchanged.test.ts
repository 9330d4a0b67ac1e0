import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { createFingerprint, toFileKey } from '../model/secretFingerprints.ts'
import { isSecretFileUnchanged } from './isSecretFileUnchanged.ts'

it.each([
  ['key_v1', 'old', true],
  ['key_v1', 'new', false],
  ['key_v2', 'old', false],
])('trusts only a matching fingerprint: %s with the %s value', (version, data, expected) => {
  const history = [{ revision: { id: 'first' }, document: { plan: null } }]
  const marks = { get: () => ({ [toFileKey('key_v1')]: createFingerprint('old') }) }
  expect(isSecretFileUnchanged(version, data, stub({ history, marks }))).toBe(expected)
})
