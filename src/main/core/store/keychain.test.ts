// Tests each system's keychain with a fake of Electron's safeStorage.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { keychainSecrets, type SafeStorage } from './keychain.ts'
import { openStore, type Store } from './store.ts'

let folder: string
let stores: Store[] = []
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'keychain-'))
})
afterEach(() => {
  for (const store of stores.splice(0)) store.close()
  rmSync(folder, { recursive: true, force: true })
})

/**
 * A fake `safeStorage`. Encryption adds a version prefix, as Chromium does. Decryption accepts only that
 * prefix or v10.
 */
const safeStorage = (
  prefix: 'v10' | 'v11' | 'v12',
  ready: Promise<void> = Promise.resolve(),
): SafeStorage => ({
  isAsyncEncryptionAvailable: async () => ready.then(() => true),
  encryptStringAsync: async (secret) => {
    await ready
    return Buffer.from(prefix + Buffer.from(secret).toString('hex'))
  },
  decryptStringAsync: async (sealed) => {
    await ready
    const text = sealed.toString()
    if (!['v10', prefix].includes(text.slice(0, 3))) throw new Error('temporarily unavailable')
    return { result: Buffer.from(text.slice(3), 'hex').toString() }
  },
})
async function start(chosen: SafeStorage, platform: NodeJS.Platform = 'linux'): Promise<Store> {
  for (const store of stores.splice(0)) store.close()
  const { secrets } = await keychainSecrets(chosen, platform)
  const store = await openStore({ dataDir: folder, secrets, log: () => {} })
  stores.push(store)
  return store
}
/** The version prefix of each saved secret, by owner. */
function savedPrefixes(): Record<string, string> {
  const database = new DatabaseSync(join(folder, 'swarmdeck.db'))
  const rows = database.prepare('SELECT owner, sealed FROM secrets').all()
  database.close()
  return Object.fromEntries(
    rows.map(({ owner, sealed }) => [
      String(owner),
      sealed instanceof Uint8Array ? Buffer.from(sealed).toString().slice(0, 3) : '',
    ]),
  )
}
/** Saves secrets with Chromium's hardcoded key, as earlier releases did if the desktop's keyring was not running. */
async function saveUnprotected(): Promise<void> {
  const store = await start(safeStorage('v10'), 'darwin')
  for (const owner of ['prod', 'swarm:s1', 'backup:b1', 'setup:u1:m1', 'setup:u1:node:swarm'])
    await store.secrets.save(owner, 0, `secret of ${owner}`)
}

it('saves secrets with a keyring or the desktop portal on any desktop environment', async () => {
  for (const prefix of ['v11', 'v12'] as const) {
    const store = await start(safeStorage(prefix))
    await store.secrets.save('prod', 0, 'hunter2')
    expect(store.secrets).toMatchObject({ persistent: true, reason: null })
    expect(savedPrefixes()).toEqual({ prod: prefix })
  }
})

it('saves nothing on Linux without a keyring, and says why', async () => {
  const store = await start(safeStorage('v10'))
  await store.secrets.save('prod', 0, 'hunter2')
  expect(store.secrets).toMatchObject({ persistent: false, reason: expect.stringContaining('keyring') })
  expect(savedPrefixes()).toEqual({})
})

it('saves secrets on macOS and Windows, where v10 means the keychain', async () => {
  for (const platform of ['darwin', 'win32'] as const) {
    const store = await start(safeStorage('v10'), platform)
    await store.secrets.save(platform, 0, 'hunter2')
    expect((await start(safeStorage('v10'), platform)).secrets.get(platform)).toBe('hunter2')
  }
})

it('says that it cannot save secrets if macOS denies access, and keeps the saved ones', async () => {
  await (await start(safeStorage('v10'), 'darwin')).secrets.save('prod', 0, 'hunter2')
  const encryptStringAsync = () => Promise.reject(new Error('Keychain access was denied'))
  const { secrets } = await start({ ...safeStorage('v11'), encryptStringAsync }, 'darwin')
  expect(secrets).toMatchObject({ persistent: false, reason: expect.stringContaining('keychain') })
  await secrets.save('prod', 0, 'new')
  expect((await start(safeStorage('v10'), 'darwin')).secrets.get('prod')).toBe('hunter2')
})

it('re-encrypts unprotected secrets once a keyring is available', async () => {
  await saveUnprotected()
  const store = await start(safeStorage('v11'))
  expect(Object.values(savedPrefixes())).toEqual(['v11', 'v11', 'v11', 'v11', 'v11'])
  expect(store.secrets.get('prod')).toBe('secret of prod')
  expect(store.secrets.unsaved).toEqual([])
})

it('without a keyring, deletes unprotected passwords but keeps unlock keys', async () => {
  await saveUnprotected()
  const store = await start(safeStorage('v10'))
  expect(savedPrefixes()).toEqual({ 'swarm:s1': 'v10', 'backup:b1': 'v10', 'setup:u1:node:swarm': 'v10' })
  expect([...store.secrets.unsaved].sort()).toEqual(['prod', 'setup:u1:m1'])
  // The secrets remain available for this session.
  expect(store.secrets.get('prod')).toBe('secret of prod')
  expect(store.secrets.get('backup:b1')).toBe('secret of backup:b1')
  expect((await start(safeStorage('v10'))).secrets.get('prod')).toBeNull()
})

it('starts while the keyring is locked, and uses the keyring once it is unlocked', async () => {
  await (await start(safeStorage('v11'))).secrets.save('prod', 0, 'hunter2')
  let unlock = (): void => {}
  const locked = safeStorage('v11', new Promise((resolve) => (unlock = resolve)))
  const { secrets, lateSecrets } = await keychainSecrets(locked, 'linux', 0)
  const store = await openStore({ dataDir: folder, secrets, log: () => {} })
  stores.push(store)
  expect(store.secrets).toMatchObject({ persistent: false, reason: expect.stringContaining('locked') })
  await store.secrets.save('stage', 0, 'typed meanwhile')
  unlock()
  if (lateSecrets !== undefined) await store.secrets.adopt(await lateSecrets)
  expect(store.secrets.persistent).toBe(true)
  expect(store.secrets.get('prod')).toBe('hunter2')
  expect(savedPrefixes()).toEqual({ prod: 'v11', stage: 'v11' })
})

it('starts even if safeStorage fails', async () => {
  const broken: SafeStorage = {
    ...safeStorage('v11'),
    isAsyncEncryptionAvailable: async () => Promise.reject(new Error('no session bus')),
  }
  expect((await start(broken)).secrets.persistent).toBe(false)
})
