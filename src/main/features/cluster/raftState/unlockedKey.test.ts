import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { isLocked, unlockedKey } from './unlockedKey.ts'

/** Of a swarm that lived a few minutes, in a lab. */
const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../testing/data/raft/${name}`, import.meta.url), 'utf8')
const locked = fixture('locked-node.key')
const unlockKey = fixture('unlock-key').trim()
const otherKey = `SWMKEY-1-${Buffer.alloc(32, 1).toString('base64').replace('=', '')}`
const codeOf = (work: () => unknown): unknown => {
  try {
    return work()
  } catch (error) {
    return error
  }
}

describe('the key file of a locked manager', () => {
  it('opens with the unlock key to the key of its certificate', () => {
    const open = unlockedKey(locked, unlockKey)
    const bare = open.replaceAll(/^[a-z-]+: .*\n/gm, '').replace('-----\n\n', '-----\n')
    const certificate = new X509Certificate(fixture('locked-node.crt'))
    const form = { type: 'spki', format: 'pem' } as const
    expect(createPublicKey(createPrivateKey(bare)).export(form)).toBe(certificate.publicKey.export(form))
  })

  it('has then the headers of a manager without autolock, the Raft key among them', () => {
    const open = unlockedKey(locked, unlockKey)
    expect(open).toMatch(/^-----BEGIN PRIVATE KEY-----\nkek-version: 0\nraft-dek: Ei[A-Za-z0-9+/=]+\n\nM/)
    const dek = Buffer.from(/raft-dek: (.*)/.exec(open)?.[1] ?? '', 'base64')
    expect(dek.length).toBe(34)
    expect(isLocked(open)).toBe(false)
  })

  it('opens a second Raft key that is on its way as well', () => {
    const dek = /raft-dek: (.*)/.exec(locked)?.[1] ?? ''
    const rotating = locked.replace(/^(raft-dek: .*)$/m, `$1\nraft-dek-pending: ${dek}`)
    expect(unlockedKey(rotating, unlockKey)).toMatch(/\nraft-dek: (.*)\nraft-dek-pending: \1\n/)
  })

  it('is told to be locked, and one without autolock stays as it is', () => {
    expect(isLocked(locked)).toBe(true)
    const open = unlockedKey(locked, unlockKey)
    expect(unlockedKey(open, otherKey)).toBe(open)
  })

  it('does not open with another key, or with what is none, and says nothing of what it holds', () => {
    for (const key of [otherKey, 'SWMKEY-1-…', '', unlockKey.slice(0, -1)]) {
      expect(codeOf(() => unlockedKey(locked, key))).toMatchObject({ code: 'swarm.unlockKeyWrong' })
    }
    const error = codeOf(() => unlockedKey(locked, otherKey))
    expect(JSON.stringify(error)).not.toContain(/raft-dek: (.*)/.exec(locked)?.[1])
  })

  it('is refused where it is none', () => {
    for (const text of ['', 'nonsense', locked.replace(/raft-dek: .*/, 'raft-dek: /////w==')]) {
      expect(codeOf(() => unlockedKey(text, unlockKey))).toMatchObject({ code: 'engine.failed' })
    }
  })
})
