// Which unlock key is there for a swarm and for each of its backups, whatever becomes of the swarm's own.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Backup } from '../../../../shared/model/swarm.ts'
import { backupHandlers } from '../backupHandlers.ts'
import type { SecretStore } from '../../../core/deps.ts'
import { sessionSecrets } from '../../../core/store/keychain.ts'
import { openStore, type Store } from '../../../core/store/store.ts'
import { toolsWith } from '../../../../testing/actions/toolsFixture.ts'
import { keyOf } from '../restoreSwarm.ts'
import { keptAgain } from '../restoreSteps.ts'
import { keptUnlockKeys } from './keptUnlockKeys.ts'

/** A keychain of the operating system, as the desktop has one. */
const keychain: SecretStore = {
  persistent: true,
  reason: null,
  seal: async (secret) => Buffer.from(secret).map((byte) => byte ^ 0x5a),
  open: async (sealed) => Buffer.from(sealed.map((byte) => byte ^ 0x5a)).toString(),
}
let folder = ''
let store: Store
let list: Backup[] = []
let keys: ReturnType<typeof keptUnlockKeys>

const backup = (id: string, more: Partial<Backup> = {}): Backup => ({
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
  ...more,
})
const opens = (id: string): string | null => keys.backupKeys.of(backup(id))

/** The program as it starts on that folder. */
async function start(secrets: SecretStore): Promise<void> {
  store = await openStore({ dataDir: folder, secrets, log: () => {} })
  keys = keptUnlockKeys({
    secrets: store.secrets,
    backups: { list: async () => list },
    lastSwarm: () => 's1',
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

it('a backup keeps the key of its time when the swarm’s is rotated', async () => {
  await keys.unlockKeys.keep('s1', 'first')
  expect(opens('b1')).toBe('first')
  await keys.unlockKeys.keep('s1', 'second')
  list.push(backup('b2'))
  await keys.unlockKeys.keep('s1', 'third')
  expect([opens('b1'), opens('b2'), keys.unlockKeys.kept('s1')]).toEqual(['first', 'second', 'third'])
})

it('a key that the desktop keeps is still kept there after it was kept in the browser too', async () => {
  const restart = async (secrets: SecretStore): Promise<void> => {
    store.close()
    await start(secrets)
  }
  await restart(keychain)
  expect(await keys.unlockKeys.keep('s1', 'present')).toEqual({ persistent: true })
  await restart(sessionSecrets('the browser'))
  expect(keys.unlockKeys.kept('s1')).toBeNull()
  expect(await keys.unlockKeys.keep('s1', 'present')).toEqual({ persistent: false })
  await restart(keychain)
  expect(keys.unlockKeys.kept('s1')).toBe('present')
})

it('a backup keeps its key when the swarm ends or turns autolock off; the swarm’s own is forgotten', async () => {
  list.push(backup('open', { autolock: false }), backup('other', { swarmId: 's2' }))
  await keys.unlockKeys.keep('s1', 'first')
  await keys.unlockKeys.retire('s1')
  expect(keys.unlockKeys.kept('s1')).toBeNull()
  expect([opens('b1'), opens('open'), opens('other')]).toEqual(['first', null, null])
})

it('a backup gets the key it was made with, also where another one is kept for the swarm', async () => {
  await keys.backupKeys.keep(backup('b1'), 'unasked')
  expect(opens('b1')).toBeNull()
  await keys.unlockKeys.keep('s1', 'rotated elsewhere since')
  await keys.backupKeys.keep(backup('b1'), 'present')
  await keys.unlockKeys.retire('s1')
  expect(opens('b1')).toBe('present')
})

it('removing a backup forgets its key', async () => {
  await keys.unlockKeys.keep('s1', 'first')
  await keys.unlockKeys.retire('s1')
  const { removeBackup } = backupHandlers({
    ...keys,
    backups: { ...toolsWith({}).backups, get: async () => backup('b1'), remove: async () => {} },
    clusters: {
      connection: () => {
        throw new Error('no connection is asked for')
      },
    },
    audit: { add: () => 1 },
  })
  expect(opens('b1')).toBe('first')
  await removeBackup({ id: 'b1' }, { signal: new AbortController().signal, caller: toolsWith({}).caller })
  expect(opens('b1')).toBeNull()
})

it('a key that the user wants kept no more goes from the backups too; older ones stay', async () => {
  await keys.unlockKeys.keep('s1', 'first')
  await keys.unlockKeys.keep('s1', 'second')
  await keys.backupKeys.keep(backup('b2'), 'second')
  list.push(backup('b2'))
  await keys.unlockKeys.forget('s1')
  expect([opens('b1'), opens('b2'), keys.unlockKeys.kept('s1')]).toEqual(['first', null, null])
})

it('restoring a backup needs no key to be typed where the one of its time is kept', async () => {
  expect(() => keyOf(backup('b1'), undefined, keys)).toThrow('its unlock key of that time is needed')
  await keys.unlockKeys.keep('s1', 'first')
  await keys.unlockKeys.keep('s1', 'second')
  expect(keyOf(backup('b1'), undefined, keys)).toBe('first')
  expect(keyOf(backup('b1'), 'typed', keys)).toBe('typed')
})

async function restoredWith(key: string, other?: string): Promise<void> {
  const elsewhere = () => (other === undefined ? [] : [{ name: other, engine: null }])
  for await (const { detail } of keptAgain(backup('b1'), key, { ...keys, elsewhere })) throw new Error(detail)
}

it('keeps the keys of before beside the present one until all managers have taken that, over a restart', async () => {
  store.close()
  await start(keychain)
  for (const key of ['first', 'second', 'third', 'third']) await keys.unlockKeys.keep('s1', key)
  store.close()
  await start(keychain)
  expect(keys.unlockKeys.all('s1')).toEqual(['third', 'first', 'second'])
  keys.unlockKeys.settle('s1')
  expect(keys.unlockKeys.all('s1')).toEqual(['third'])
  await keys.unlockKeys.keep('s1', 'fourth')
  await keys.unlockKeys.forget('s1')
  expect(keys.unlockKeys.all('s1')).toEqual([])
})

it('a rehearsal of a restore leaves the key of the swarm that another connection leads to, and keeps its own beside', async () => {
  await keys.unlockKeys.keep('s1', 'present')
  await restoredWith('of the backup', 'prod')
  expect(keys.unlockKeys.kept('s1')).toBe('present')
  expect(keys.unlockKeys.all('s1')).toEqual(['present', 'of the backup'])
  expect(opens('b1')).toBe('of the backup')
})

it('a restored swarm has the key of its backup kept, where one was kept before', async () => {
  await restoredWith('typed')
  expect(keys.unlockKeys.kept('s1')).toBeNull()
  list = [backup('b1'), backup('b2')]
  await keys.unlockKeys.keep('s1', 'present')
  await restoredWith('typed')
  expect(keys.unlockKeys.kept('s1')).toBe('typed')
  expect([opens('b1'), opens('b2')]).toEqual(['typed', 'present'])
})
