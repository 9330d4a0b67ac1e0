// Uses a real database file.
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { SUDO_HOP } from '#shared/model/connection.ts'
import type { SecretStore } from '../deps.ts'
import { openDatabase } from './database.ts'
import { splitEndpoint, findStaleSecretHops } from './endpointSecrets.ts'
import { openStore } from './store.ts'

let folder: string
beforeEach(() => {
  folder = join(mkdtempSync(join(tmpdir(), 'store-')), 'data')
})
afterEach(() => rmSync(join(folder, '..'), { recursive: true, force: true }))

const log = () => {}
const encrypting: SecretStore = {
  persistent: true,
  reason: null,
  seal: async (secret) => Buffer.from(secret).map((byte) => byte ^ 0x5a),
  open: async (sealed) => Buffer.from(sealed.map((byte) => byte ^ 0x5a)).toString(),
}
const sessionOnly: SecretStore = {
  persistent: false,
  reason: 'nothing here protects them',
  seal: async () => Promise.reject(new Error('never asked')),
  open: async () => Promise.reject(new Error('never asked')),
}
const open = (secrets: SecretStore = encrypting) => openStore({ dataDir: folder, secrets, log })
const endpoint = {
  kind: 'ssh',
  host: 'node1',
  port: 22,
  user: 'ops',
  auth: { kind: 'password', password: null },
  jump: [],
  socket: '/var/run/docker.sock',
} as const
const saved = {
  id: 'a',
  name: 'prod',
  readOnly: true,
  endpoint: { ...endpoint, jump: [] },
  createdAt: '2026-01-01T00:00:00.000Z',
}

test('persists a connection and its encrypted secret across restarts', async () => {
  const first = await open()
  first.connections.insert(saved)
  await first.secrets.save('a', 0, 'correct horse')
  first.close()

  const second = await open()
  expect(second.connections.list()).toEqual([saved])
  expect(second.secrets.forEndpoint('a', saved.endpoint)).toEqual({ hops: ['correct horse'], sudo: null })
  expect(second.secrets.state('a', saved.endpoint)).toBe('saved')
  second.close()
})

test('stores the sudo password separately and does not reuse it for another host or user', async () => {
  const store = await open()
  const { endpoint: bare, ...given } = splitEndpoint({ ...saved.endpoint, sudoPassword: 'battery staple' })
  expect(JSON.stringify(bare)).not.toContain('sudo')
  await store.secrets.saveAll('a', given)
  await store.secrets.save('a', 0, 'correct horse')
  expect(store.secrets.forEndpoint('a', saved.endpoint)).toEqual({
    hops: ['correct horse'],
    sudo: 'battery staple',
  })
  store.close()
  const local = { kind: 'local', socket: '/var/run/docker.sock' } as const
  expect(findStaleSecretHops(saved.endpoint, saved.endpoint)).toEqual([])
  expect(findStaleSecretHops({ ...saved.endpoint, user: 'root' }, saved.endpoint)).toEqual([SUDO_HOP, 0])
  expect(findStaleSecretHops(saved.endpoint, local)).toEqual([SUDO_HOP])
})

test('holds a secret only in memory if encryption is unavailable', async () => {
  const store = await open(sessionOnly)
  store.connections.insert(saved)
  expect(store.secrets.state('a', saved.endpoint)).toBe('missing')
  await store.secrets.save('a', 0, 'correct horse')
  expect(store.secrets.state('a', saved.endpoint)).toBe('session')
  store.close()
  for (const file of readdirSync(folder)) {
    expect(readFileSync(join(folder, file)).includes('correct horse')).toBe(false)
  }
  const again = await open(sessionOnly)
  expect(again.secrets.state('a', saved.endpoint)).toBe('missing')
  again.close()
})

test('removing a connection deletes its saved secret', async () => {
  const store = await open()
  store.connections.insert(saved)
  await store.secrets.save('a', 0, 'x')
  store.connections.remove('a')
  store.close()
  const database = new DatabaseSync(join(folder, 'swarmdeck.db'))
  expect(database.prepare('SELECT count(*) AS n FROM secrets').get()).toEqual({ n: 0 })
  database.close()
})

const owners = (): unknown[] => {
  const database = new DatabaseSync(join(folder, 'swarmdeck.db'))
  const rows = database.prepare('SELECT owner FROM secrets ORDER BY owner').all()
  database.close()
  return rows.map(({ owner }) => owner)
}

test('deletes secrets by literal prefix, for both the desktop app and the browser host', async () => {
  const desktop = await open()
  for (const owner of ['setup:a_1:m1', 'setup:a_1:', 'setup:a%1:m1', 'setup:ab1:m1'])
    await desktop.secrets.save(owner, 0, 'x')
  desktop.close()
  const browser = await open(sessionOnly)
  browser.secrets.forgetByPrefix('setup:a_1:')
  browser.close()
  expect(owners()).toEqual(['setup:a%1:m1', 'setup:ab1:m1'])
})

test('a password saved by the browser host does not replace the desktop app’s copy', async () => {
  const desktop = await open()
  await desktop.secrets.save('c1', 0, 'swarm')
  desktop.close()
  const browser = await open(sessionOnly)
  await browser.secrets.save('c1', 0, 'swarm')
  browser.close()
  expect(owners()).toEqual(['c1'])
})

test('a secret that cannot be encrypted counts as unsaved, and the saved one stays', async () => {
  const desktop = await open()
  await desktop.secrets.save('swarm:s2', 0, 'old key')
  desktop.close()
  const broken = await open({
    ...encrypting,
    seal: async () => Promise.reject(new Error('the keyring is locked')),
  })
  await broken.secrets.save('swarm:s2', 0, 'new key')
  expect(broken.secrets.get('swarm:s2')).toBe('new key')
  expect(broken.secrets).toMatchObject({ persistent: false, reason: expect.stringContaining('keychain') })
  broken.close()
  expect((await open()).secrets.get('swarm:s2')).toBe('old key')
})

test('copies a secret, even an undecryptable one, only if the target owner has no secret', async () => {
  const desktop = await open()
  await desktop.secrets.save('swarm:s1', 0, 'key')
  await desktop.secrets.save('backup:old', 0, 'key before')
  desktop.close()
  const browser = await open(sessionOnly)
  for (const owner of ['backup:old', 'backup:new']) browser.secrets.copy('swarm:s1', owner)
  browser.secrets.forgetAll('swarm:s1')
  browser.close()
  const again = await open()
  expect(again.secrets.get('backup:new')).toBe('key')
  expect(again.secrets.get('backup:old')).toBe('key before')
  again.close()
})

test('is readable by this account only', { tags: 'posix' }, async () => {
  const store = await open()
  store.connections.insert(saved)
  expect(statSync(folder).mode & 0o777).toBe(0o700)
  for (const file of readdirSync(folder)) expect(statSync(join(folder, file)).mode & 0o077).toBe(0)
  store.close()
})

test('rejects a database from a newer release without modifying it', async () => {
  const store = await open()
  store.connections.insert(saved)
  store.close()
  const path = join(folder, 'swarmdeck.db')
  const database = new DatabaseSync(path)
  database.exec('PRAGMA user_version = 99')
  database.close()
  const before = readFileSync(path)
  const failure = await open().catch((error: unknown) => error)
  expect(failure).toBeInstanceOf(AppError)
  expect(failure).toMatchObject({ code: 'store.failed', message: expect.stringContaining('newer Swarmdeck') })
  expect(readFileSync(path).equals(before)).toBe(true)
})

test('rejects a corrupt database without modifying it', async () => {
  ;(await open()).close()
  const path = join(folder, 'swarmdeck.db')
  writeFileSync(path, 'this was a database once, long enough to be more than a header '.repeat(100))
  const before = readFileSync(path)
  await expect(open()).rejects.toMatchObject({ code: 'store.failed' })
  expect(readFileSync(path).equals(before)).toBe(true)
})

const entry = {
  connectionId: 'a',
  connectionName: 'prod',
  who: 'ana',
  via: 'desktop',
  what: 'service.scale',
  target: 'web',
  text: 'scale to 5 replicas',
  command: 'docker service scale web=5',
  outcome: 'running',
  detail: '',
} as const

test('the audit log lists entries newest first, with filtering and paging', async () => {
  const store = await open()
  const first = store.audit.add(entry)
  const second = store.audit.add({ ...entry, connectionId: 'b' })
  const third = store.audit.add(entry)
  store.audit.settle(first, 'converged', 'converged')
  expect(store.audit.list({ limit: 10 }).map((each) => each.id)).toEqual([third, second, first])
  expect(store.audit.list({ limit: 10, connectionId: 'a', before: third })).toMatchObject([
    { id: first, outcome: 'converged', detail: 'converged' },
  ])
  store.close()
})

test('at startup, detaches the running audit entries of exited processes only', async () => {
  const first = await open()
  const setProgram = first.database.prepare('UPDATE audit SET program = ? WHERE id = ?')
  first.audit.add({ ...entry, target: 'exited' })
  setProgram.run(null, first.audit.add({ ...entry, target: 'older release' }))
  setProgram.run(`${process.ppid} other`, first.audit.add({ ...entry, target: 'alive' }))
  first.close()

  const second = await open()
  expect(second.audit.list({ limit: 10 })).toMatchObject([
    { target: 'alive', outcome: 'running' },
    { target: 'older release', outcome: 'detached' },
    { target: 'exited', outcome: 'detached' },
  ])
  second.close()
})

test('can be shared by two processes, with a busy timeout for writers', async () => {
  const desktop = await open()
  const browser = await open(sessionOnly)
  desktop.connections.insert(saved)
  browser.connections.insert({ ...saved, id: 'b', name: 'stage' })
  expect(desktop.connections.list().map(({ id }) => id)).toEqual(['a', 'b'])
  desktop.close()
  browser.close()
  const database = openDatabase(folder)
  expect(database.prepare('PRAGMA busy_timeout').get()).toEqual({ timeout: 3000 })
  database.close()
})
