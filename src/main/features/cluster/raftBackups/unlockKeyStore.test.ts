import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { backupHandlers } from './backupHandlers.ts'
import type { SecretStore } from '#core/deps.ts'
import { sessionSecrets } from '#core/store/keychain.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { resolveBackupKey } from '../restore/restoreSwarm.ts'
import { saveRestoredKey } from '../restore/restoreSteps.ts'
import { createUnlockKeyStore } from './unlockKeyStore.ts'

/** Simulates the OS keychain that the desktop app uses. */
const keychain: SecretStore = {
  persistent: true,
  reason: null,
  seal: async (secret) => Buffer.from(secret).map((byte) => byte ^ 0x5a),
  open: async (sealed) => Buffer.from(sealed.map((byte) => byte ^ 0x5a)).toString(),
}
let folder = ''
let store: Store
let list: Backup[] = []
let keys: ReturnType<typeof createUnlockKeyStore>

const backup = (id: string, overrides: Partial<Backup> = {}): Backup => ({
  id,
  swarmId: 's1',
  connectionName: 'prod',
  node: 'node1',
  nodeAddress: '10.0.0.1',
  engineVersion: '26.1.0',
  autolock: true,
  at: '2026-01-01T10:00:00.000Z',
  bytes: 1,
  sha256: '',
  path: '',
  ...overrides,
})
const keyFor = (id: string): string | null => keys.backupKeys.get(backup(id))

/** Simulates starting Swarmdeck on the data folder. */
async function start(secrets: SecretStore): Promise<void> {
  store = await openStore({ dataDir: folder, secrets, log: () => {} })
  keys = createUnlockKeyStore({
    secrets: store.secrets,
    backups: { list: async () => list },
    lastSwarm: () => 's1',
    formerSwarm: () => null,
    log: () => {},
  })
}
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'keys-'))
  list = [backup('b1')]
  await start(sessionSecrets('a test'))
})
afterEach(() => {
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

it('keeps the original key of a backup when the swarm key is rotated', async () => {
  await keys.unlockKeys.save('s1', 'first')
  expect(keyFor('b1')).toBe('first')
  await keys.unlockKeys.save('s1', 'second')
  list.push(backup('b2'))
  await keys.unlockKeys.save('s1', 'third')
  expect([keyFor('b1'), keyFor('b2'), keys.unlockKeys.current('s1')]).toEqual(['first', 'second', 'third'])
})

it('preserves a key saved by the desktop app after it is also saved in browser mode', async () => {
  const restart = async (secrets: SecretStore): Promise<void> => {
    store.close()
    await start(secrets)
  }
  await restart(keychain)
  expect(await keys.unlockKeys.save('s1', 'present')).toEqual({ persistent: true })
  await restart(sessionSecrets('the browser'))
  expect(keys.unlockKeys.current('s1')).toBeNull()
  expect(await keys.unlockKeys.save('s1', 'present')).toEqual({ persistent: false })
  await restart(keychain)
  expect(keys.unlockKeys.current('s1')).toBe('present')
})

it('keeps the key of a backup when the swarm key is retired', async () => {
  list.push(backup('open', { autolock: false }), backup('other', { swarmId: 's2' }))
  await keys.unlockKeys.save('s1', 'first')
  await keys.unlockKeys.retire('s1')
  expect(keys.unlockKeys.current('s1')).toBeNull()
  expect([keyFor('b1'), keyFor('open'), keyFor('other')]).toEqual(['first', null, null])
})

it('saves the key that a backup was made with, even if the saved swarm key differs', async () => {
  await keys.backupKeys.save(backup('b1'), 'unasked')
  expect(keyFor('b1')).toBeNull()
  await keys.unlockKeys.save('s1', 'rotated elsewhere since')
  await keys.backupKeys.save(backup('b1'), 'present')
  await keys.unlockKeys.retire('s1')
  expect(keyFor('b1')).toBe('present')
})

it('deletes the key when its backup is removed', async () => {
  await keys.unlockKeys.save('s1', 'first')
  await keys.unlockKeys.retire('s1')
  const { removeBackup } = backupHandlers({
    ...keys,
    backups: { ...toolsWith({}).backups, get: async () => backup('b1'), remove: async () => {} },
    clusters: {
      connection: () => {
        throw new Error('unexpected connection lookup')
      },
    },
    audit: { add: () => 1 },
  })
  expect(keyFor('b1')).toBe('first')
  await removeBackup({ id: 'b1' }, { signal: new AbortController().signal, caller: toolsWith({}).caller })
  expect(keyFor('b1')).toBeNull()
})

it('removes a forgotten key from backups too, but keeps older keys', async () => {
  await keys.unlockKeys.save('s1', 'first')
  await keys.unlockKeys.save('s1', 'second')
  await keys.backupKeys.save(backup('b2'), 'second')
  list.push(backup('b2'))
  await keys.unlockKeys.forget('s1')
  expect([keyFor('b1'), keyFor('b2'), keys.unlockKeys.current('s1')]).toEqual(['first', null, null])
})

it('restores with the saved key of the backup if none is entered', async () => {
  expect(() => resolveBackupKey(backup('b1'), undefined, keys)).toThrow('requires the unlock key')
  await keys.unlockKeys.save('s1', 'first')
  await keys.unlockKeys.save('s1', 'second')
  expect(resolveBackupKey(backup('b1'), undefined, keys)).toBe('first')
  expect(resolveBackupKey(backup('b1'), 'typed', keys)).toBe('typed')
})

async function restoredWith(key: string, other?: string): Promise<void> {
  const elsewhere = () => (other === undefined ? [] : [{ name: other, engine: null }])
  for await (const { detail } of saveRestoredKey(backup('b1'), key, { ...keys, otherConnections: elsewhere }))
    throw new Error(detail)
}

it('keeps previous keys across restarts until all managers have the current one', async () => {
  store.close()
  await start(keychain)
  for (const key of ['first', 'second', 'third', 'third']) await keys.unlockKeys.save('s1', key)
  store.close()
  await start(keychain)
  expect(keys.unlockKeys.all('s1')).toEqual(['third', 'first', 'second'])
  keys.unlockKeys.clearFallbacks('s1')
  expect(keys.unlockKeys.all('s1')).toEqual(['third'])
  await keys.unlockKeys.save('s1', 'fourth')
  await keys.unlockKeys.forget('s1')
  expect(keys.unlockKeys.all('s1')).toEqual([])
})

it('saves the key of a test restore as a fallback, without replacing the key of the original swarm', async () => {
  await keys.unlockKeys.save('s1', 'present')
  await restoredWith('of the backup', 'prod')
  expect(keys.unlockKeys.current('s1')).toBe('present')
  expect(keys.unlockKeys.all('s1')).toEqual(['present', 'of the backup'])
  expect(keyFor('b1')).toBe('of the backup')
})

it('saves the key of a restored swarm only if a key was saved before', async () => {
  await restoredWith('typed')
  expect(keys.unlockKeys.current('s1')).toBeNull()
  list = [backup('b1'), backup('b2')]
  await keys.unlockKeys.save('s1', 'present')
  await restoredWith('typed')
  expect(keys.unlockKeys.current('s1')).toBe('typed')
  expect([keyFor('b1'), keyFor('b2')]).toEqual(['typed', 'present'])
})
