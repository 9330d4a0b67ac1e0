import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { keychain } from '#testing/appFixture.ts'
import type { SecretStore } from '../deps.ts'
import { generateKey, keyFileSecrets } from './keyFile.ts'
import { openStore } from './store.ts'

let dataDir: string
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'key-'))
})
afterEach(() => rmSync(dataDir, { recursive: true }))

async function using<T>(secrets: SecretStore, work: (store: Awaited<ReturnType<typeof openStore>>) => T) {
  const store = await openStore({ dataDir, secrets, log: () => {} })
  try {
    return await work(store)
  } finally {
    store.close()
  }
}

it('decrypts with the same key, and distinguishes a wrong key from damaged data', async () => {
  const key = generateKey()
  const sealed = await keyFileSecrets(key).seal('hunter2 ü')
  expect(Buffer.from(sealed).includes('hunter2')).toBe(false)
  expect(await keyFileSecrets(key).open(sealed)).toBe('hunter2 ü')
  await expect(keyFileSecrets(generateKey()).open(sealed)).rejects.toThrow('a different key file')
  for (const at of [12, 30, sealed.length - 1]) {
    const damaged = Buffer.from(sealed)
    damaged[at] = (damaged[at] ?? 0) ^ 1
    await expect(keyFileSecrets(key).open(damaged)).rejects.toThrow('damaged')
  }
  await expect(keyFileSecrets(key).open(sealed.subarray(0, 20))).rejects.toThrow('damaged')
})

it.each(['', 'secret', `${generateKey()}x`, Buffer.alloc(16).toString('base64')])(
  'rejects %j as a key',
  (text) => {
    expect(() => keyFileSecrets(text)).toThrow('openssl rand -base64 32')
  },
)

it('persists secrets across restarts without affecting the desktop’s secrets', async () => {
  const file = keyFileSecrets(generateKey())
  await using(keychain, ({ secrets }) => secrets.save('c1', 0, 'of the desktop'))
  await using(file, async ({ secrets }) => {
    expect(secrets.get('c1')).toBeNull()
    await secrets.save('c1', 0, 'of the browser host')
  })
  await using(file, ({ secrets }) => expect(secrets.get('c1')).toBe('of the browser host'))
  await using(keychain, async ({ secrets }) => {
    expect(secrets.get('c1')).toBe('of the desktop')
    await secrets.save('c1', 0, 'newer')
  })
  await using(file, ({ secrets }) => {
    expect(secrets.get('c1')).toBe('of the browser host')
    // The password is stored twice: encrypted with the keychain, and encrypted with the key file. `forget` must
    // delete both copies, so that neither is sent to a different server.
    secrets.forget('c1', 0)
  })
  await using(keychain, ({ secrets }) => expect(secrets.get('c1')).toBeNull())
})
