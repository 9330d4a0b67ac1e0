import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { openPrivateKey } from './privateKey.ts'

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-key-'))
afterAll(() => rmSync(folder, { recursive: true }))
let count = 0
const file = (text: string): string => {
  const path = join(folder, `key${++count}`)
  writeFileSync(path, text)
  return path
}
const plain = keyPair()
const locked = keyPair('ed25519', 'right')
const code = (path: string, passphrase: string | null = null) =>
  openPrivateKey(path, passphrase, 1).then(
    () => 'opened',
    (error: { code: string; details: { wrong?: boolean } }) => ({
      code: error.code,
      wrong: error.details.wrong,
    }),
  )

describe('a private key', () => {
  it('loads with or without encryption', async () => {
    expect(await code(file(plain.private))).toBe('opened')
    expect(await code(file(locked.private), 'right')).toBe('opened')
  })
  it('reports whether its passphrase is missing or wrong', async () => {
    expect(await code(file(locked.private))).toEqual({ code: 'ssh.passphraseNeeded', wrong: false })
    expect(await code(file(locked.private), 'wrong')).toEqual({ code: 'ssh.passphraseNeeded', wrong: true })
  })
  it('reports the hop in errors, but never the passphrase', async () => {
    const error: unknown = await openPrivateKey(file(locked.private), 'my guess', 2).catch(
      (caught: unknown) => caught,
    )
    expect(error).toMatchObject({ details: { hop: 2 } })
    expect(JSON.stringify(error)).not.toContain('my guess')
  })
  it('is unreadable if it is missing, a folder, a public key or invalid', async () => {
    for (const path of [join(folder, 'none'), folder, file(plain.public), file('hello'), file('')])
      expect(await code(path)).toMatchObject({ code: 'ssh.keyUnreadable' })
  })
  it.each(['3: ssh-rsa', '2: ssh-ed25519'])('explains how to convert the PuTTY format %s', async (format) => {
    const path = file(`PuTTY-User-Key-File-${format}\r\nEncryption: none\r\n`)
    await expect(openPrivateKey(path, null, 0)).rejects.toMatchObject({
      code: 'ssh.keyUnreadable',
      hint: expect.stringContaining('Export OpenSSH key'),
    })
  })
  it('is unsupported if it is a security key, and unreadable if it is a public key or certificate', async () => {
    const body = Buffer.from(
      `openssh-key-v1\0…aes256-ctr…bcrypt…\0\0\0\x1ask-ssh-ed25519@openssh.com…`,
      'latin1',
    )
    const sk = `-----BEGIN OPENSSH PRIVATE KEY-----\n${body.toString('base64')}\n-----END OPENSSH PRIVATE KEY-----\n`
    expect(await code(file(sk))).toMatchObject({ code: 'ssh.keyUnsupported' })
    for (const type of ['sk-ssh-ed25519@openssh.com', 'ssh-ed25519-cert-v01@openssh.com'])
      expect(await code(file(`${type} AAAA me`))).toMatchObject({ code: 'ssh.keyUnreadable' })
  })
})
