import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { isKeyEncrypted, decryptNodeKey } from './decryptNodeKey.ts'

/** These keys come from a throwaway test swarm. */
const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../testing/data/raft/${name}`, import.meta.url), 'utf8')
const locked = fixture('locked-node.key')
const unlockKey = fixture('unlock-key').trim()
const otherKey = `SWMKEY-1-${Buffer.alloc(32, 1).toString('base64').replace('=', '')}`
const catchError = (work: () => unknown): unknown => {
  try {
    return work()
  } catch (error) {
    return error
  }
}

describe('the key file of a locked manager', () => {
  it('decrypts to the key that matches its certificate', () => {
    const decrypted = decryptNodeKey(locked, unlockKey)
    const bare = decrypted.replaceAll(/^[a-z-]+: .*\n/gm, '').replace('-----\n\n', '-----\n')
    const certificate = new X509Certificate(fixture('locked-node.crt'))
    const form = { type: 'spki', format: 'pem' } as const
    expect(createPublicKey(createPrivateKey(bare)).export(form)).toBe(certificate.publicKey.export(form))
  })

  it('has the headers of an unencrypted file after decryption, including the Raft key', () => {
    const decrypted = decryptNodeKey(locked, unlockKey)
    expect(decrypted).toMatch(
      /^-----BEGIN PRIVATE KEY-----\nkek-version: 0\nraft-dek: Ei[A-Za-z0-9+/=]+\n\nM/,
    )
    const dek = Buffer.from(/raft-dek: (.*)/.exec(decrypted)?.[1] ?? '', 'base64')
    expect(dek.length).toBe(34)
    expect(isKeyEncrypted(decrypted)).toBe(false)
  })

  it('decrypts a pending Raft key too', () => {
    const dek = /raft-dek: (.*)/.exec(locked)?.[1] ?? ''
    const rotating = locked.replace(/^(raft-dek: .*)$/m, `$1\nraft-dek-pending: ${dek}`)
    expect(decryptNodeKey(rotating, unlockKey)).toMatch(/\nraft-dek: (.*)\nraft-dek-pending: \1\n/)
  })

  it('is detected as encrypted, and an unencrypted file is returned unchanged', () => {
    expect(isKeyEncrypted(locked)).toBe(true)
    const decrypted = decryptNodeKey(locked, unlockKey)
    expect(decryptNodeKey(decrypted, otherKey)).toBe(decrypted)
  })

  it('rejects a wrong or malformed unlock key without leaking its contents', () => {
    for (const key of [otherKey, 'SWMKEY-1-…', '', unlockKey.slice(0, -1)]) {
      expect(catchError(() => decryptNodeKey(locked, key))).toMatchObject({ code: 'swarm.unlockKeyWrong' })
    }
    const error = catchError(() => decryptNodeKey(locked, otherKey))
    expect(JSON.stringify(error)).not.toContain(/raft-dek: (.*)/.exec(locked)?.[1])
  })

  it('is rejected if it is malformed', () => {
    for (const text of ['', 'nonsense', locked.replace(/raft-dek: .*/, 'raft-dek: /////w==')]) {
      expect(catchError(() => decryptNodeKey(text, unlockKey))).toMatchObject({ code: 'engine.failed' })
    }
  })
})
