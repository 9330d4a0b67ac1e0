import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { MAX_DRAFT_CHARS } from '#shared/contract/drafts.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain, testApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import type { AppDeps } from '#core/deps.ts'
import { openDatabase } from '#core/store/database.ts'

beforeAll(startFastClock)

const PASSWORD = 'correct-horse-battery'
const content = { text: `password: ${PASSWORD}`, operation: null }

function createHome(): string {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-drafts-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  return home
}

/** Starts Swarmdeck with one cluster, which is unreachable. */
async function start(deps: Partial<AppDeps> = {}) {
  const app = await testApp(deps)
  onTestFinished(async () => void (await app.close()))
  const admin = localClient(contract, app.handlers, app.context.caller)
  const endpoint = { kind: 'local', socket: join(app.home, 'none.sock') } as const
  const [saved] = await admin.connections.list(undefined)
  const { id: connectionId } = saved ?? (await admin.connections.add({ name: 'prod', endpoint }))
  const signIn = async (draft: Parameters<Client['people']['add']>[0]): Promise<Client> => {
    const session = app.people.authenticate((await admin.people.add(draft)).token, 'a test', () => {})
    if (session === null) throw new Error('The token was rejected.')
    return localClient(contract, app.handlers, { via: 'browser', ...session.caller })
  }
  const countRows = () => {
    const database = openDatabase(join(app.home, 'data'))
    const rows = database.prepare('SELECT 1 FROM secrets').all()
    database.close()
    return rows.length
  }
  return { app, admin, signIn, countRows, id: { connectionId, form: 'stack', subject: 'shop' } as const }
}

const findPassword = (home: string): string[] =>
  readdirSync(home, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile() && readFileSync(join(each.parentPath, each.name)).includes(PASSWORD))
    .map(({ name }) => name)

it('keeps a draft across a restart, encrypted', async () => {
  const deps = { homeDir: createHome(), secrets: keychain }
  const { app, admin, id } = await start(deps)
  expect(await admin.drafts.save({ ...id, ...content })).toMatchObject({ isPersistent: true })
  expect(await app.countUnsavedDrafts()).toBe(0)
  expect(findPassword(deps.homeDir)).toEqual([])
  await app.close()
  expect(await (await start(deps)).admin.drafts.get(id)).toMatchObject(content)
})

it('keeps a draft only in memory if there is no keychain', async () => {
  const { app, admin, id, countRows } = await start()
  await admin.drafts.save({ ...id, ...content })
  expect(await admin.drafts.get(id)).toMatchObject({ ...content, isPersistent: false })
  expect(await app.countUnsavedDrafts()).toBe(1)
  expect([countRows(), findPassword(app.home)]).toEqual([0, []])
})

it('shows a draft only to its author, within the token’s limits', async () => {
  const { admin, id, signIn } = await start()
  const ada = await signIn({ name: 'ada', role: 'operator', stacks: ['shop'] })
  const bob = await signIn({ name: 'bob', role: 'admin' })
  const viewer = await signIn({ name: 'vic', role: 'viewer' })
  await ada.drafts.save({ ...id, ...content })
  for (const other of [admin, bob]) {
    expect(await other.drafts.get(id)).toBeNull()
    expect(await other.drafts.list(id)).toEqual([])
    await other.drafts.remove(id)
  }
  expect(await ada.drafts.get(id)).toMatchObject(content)
  expect(await ada.drafts.list(id)).toEqual([id])
  await expect(viewer.drafts.get(id)).rejects.toMatchObject({ code: 'access.denied' })
  await expect(ada.drafts.save({ ...id, ...content, subject: 'blog' })).rejects.toMatchObject({
    code: expect.stringMatching(/access.denied|engine.notFound/),
  })
})

it('deletes drafts with their token and with their connection', async () => {
  const { admin, id, signIn, countRows } = await start({ secrets: keychain })
  for (const client of [admin, await signIn({ name: 'ada', role: 'operator' })])
    await client.drafts.save({ ...id, ...content })
  await admin.people.revoke({ person: 'ada' })
  expect(countRows()).toBe(1)
  await admin.connections.remove({ id: id.connectionId })
  await expect(admin.drafts.save({ ...id, ...content, subject: 'blog' })).rejects.toMatchObject({
    code: 'connection.notFound',
  })
  expect(countRows()).toBe(0)
})

it('does not bring back a draft that is deleted during a slow save', async () => {
  const unlocked = Promise.withResolvers<void>()
  const seal = (secret: string) => unlocked.promise.then(() => keychain.seal(secret))
  const { admin, id, countRows } = await start({ secrets: { ...keychain, seal } })
  const calls = [admin.drafts.save({ ...id, ...content }), admin.drafts.remove(id)]
  setTimeout(unlocked.resolve)
  await Promise.all(calls)
  expect([await admin.drafts.get(id), countRows()]).toEqual([null, 0])
})

it('deletes a draft when its operation succeeds', async () => {
  const { admin } = await start()
  const { id: connectionId } = await admin.connections.openDemo(undefined)
  const id = { connectionId, form: 'stack', subject: 'shop' } as const
  const { id: operation } = await admin.actions.run({
    connectionId,
    action: { kind: 'service.scale', service: 'shop_web', replicas: 5 },
  })
  await admin.drafts.save({ ...id, ...content, operation })
  await admin.drafts.save({ ...id, ...content, subject: 'blog', operation: 'another' })
  await expect.poll(() => admin.drafts.get(id), { timeout: 30_000 }).toBeNull()
  await admin.drafts.save({ ...id, ...content, operation })
  expect(await admin.drafts.get(id)).toBeNull()
  expect(await admin.drafts.get({ ...id, subject: 'blog' })).not.toBeNull()
}, 60_000)

it('deletes a draft 30 days after its last change', async () => {
  const { admin, id } = await start()
  await admin.drafts.save({ ...id, ...content })
  const savedAt = Date.now()
  const now = vi.spyOn(Date, 'now')
  onTestFinished(() => now.mockRestore())
  now.mockReturnValue(savedAt + 29 * 86_400_000)
  expect(await admin.drafts.get(id)).not.toBeNull()
  now.mockReturnValue(savedAt + 31 * 86_400_000)
  expect(await admin.drafts.get(id)).toBeNull()
})

it('limits the size and number of drafts', async () => {
  const { admin, id } = await start()
  const save = (subject: string, length: number) =>
    admin.drafts.save({ ...id, subject, text: 'x'.repeat(length), operation: null })
  const refusal = { code: 'input.invalid' }
  await expect(save('a', MAX_DRAFT_CHARS + 1)).rejects.toMatchObject(refusal)
  for (const subject of ['a', 'b', 'c', 'c']) await save(subject, 9_000_000)
  await expect(save('d', 9_000_000)).rejects.toMatchObject(refusal)
  for (let index = 3; index < 200; index += 1) await save(String(index), 1)
  await expect(save('d', 1)).rejects.toMatchObject(refusal)
})
