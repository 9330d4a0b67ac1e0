import { describe, expect, test } from 'vitest'
import { compareFingerprint, fingerprintGroups, getHostKeyPath } from './hostKey.ts'

const shown = 'SHA256:q7Vn0c3MTz9LxR4aYw2Ke8HdPf6UjB1sGoN5mEi7Ck4'
const other = 'SHA256:aaaa0c3MTz9LxR4aYw2Ke8HdPf6UjB1sGoN5mEi7Ck4'
const compare = (pasted: string) => compareFingerprint(shown, 'ssh-ed25519', pasted)

test('splits the fingerprint into groups of four', () => {
  expect(fingerprintGroups(shown)).toHaveLength(11)
  expect(fingerprintGroups(shown)[0]).toBe('q7Vn')
  expect(fingerprintGroups(shown)[10]).toBe('Ck4')
})

test('derives the key file from the key type', () => {
  expect(getHostKeyPath('ecdsa-sha2-nistp256')).toBe('/etc/ssh/ssh_host_ecdsa_key.pub')
})

describe('pasted text', () => {
  test('matches as ssh-keygen output, as a plain fingerprint or split into groups', () => {
    expect(compare(`256 ${shown} root@fra-mgr-1 (ED25519)`).outcome).toBe('agrees')
    expect(compare(shown.slice(7)).outcome).toBe('agrees')
    expect(compare(fingerprintGroups(shown).join('  ')).outcome).toBe('agrees')
  })

  test('matches if any line has the key', () => {
    expect(compare(`3072 ${other} root@x (RSA)\n256 ${shown} root@x (ED25519)`).outcome).toBe('agrees')
  })

  test('differs if it has another key of the same type', () => {
    expect(compare(`256 ${other} root@fra-mgr-1 (ED25519)`)).toEqual({ outcome: 'differs', pasted: other })
    expect(compare(other).outcome).toBe('differs')
  })

  test('is inconclusive if it has a key of another type', () => {
    expect(compare(`3072 ${other} root@fra-mgr-1 (RSA)`)).toEqual({ outcome: 'otherKind', kind: 'RSA' })
  })

  test('is unreadable with the wrong length or format', () => {
    expect(compare(shown.slice(0, -1)).outcome).toBe('unreadable')
    expect(compare(`${shown}xx`).outcome).toBe('unreadable')
    expect(compare('MD5:12:34').outcome).toBe('unreadable')
    expect(compare('  ').outcome).toBe('empty')
  })

  test('is case-sensitive', () => {
    expect(compare(shown.slice(7).toLowerCase()).outcome).toBe('differs')
  })
})
