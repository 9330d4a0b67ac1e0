// Calls every command of the contract, and compares the database before and after it.
import { beforeAll, expect, test } from 'vitest'
import { toAuditSentence } from '#shared/actions/auditSentence.ts'
import type { Contract } from '#shared/contract/defineMethod.ts'
import { contract } from '#shared/contract/index.ts'
import { getAdminInputs } from '#testing/access/adminInputs.ts'
import { blockOtherServers, findTarget, startMarkedApp, type MarkedApp } from '#testing/access/markedApp.ts'
import { getMethodInputs, type Inputs } from '#testing/access/methodInputs.ts'

const TIMEOUT_MS = 180_000

/** These commands may change the database without an audit entry. */
const EXEMPTIONS: ReadonlyArray<readonly [commands: RegExp, reason: string]> = [
  [/^drafts\.|^setup\.(?!run|undo)/, 'A draft is private, and changes nothing until it runs.'],
  [/^connections\.(provideSecret|answer)$/, 'A login only repeats the credentials of a recorded connection.'],
  [/^connections\.openDemo$/, 'The demo is not a real cluster.'],
  [
    /^(nodes\.testNetwork|exposure\.check|nodeUpdates\.check|apps\.lookUp|heartbeat\.test)$/,
    'A check stores only its result.',
  ],
]

/** These need real servers or data. The tests of their features check their entries. */
const NEEDS_SERVERS =
  /^alwaysOn\.(?!takeRule|takeBuild|takeRegistry|detach)|^setup\.(run|undo)$|^swarm\.removeBackup$|^backups\.acceptSize$|^nodes\.set(Link|Login)$|^alerts\.findTelegramChats$|^automation\.followMove$/

/** The cluster's own events and the history of its tasks are recorded at any time. */
const IGNORED_TABLES = new Set(['audit', 'sqlite_sequence', 'activity', 'task_exits', 'watched_times'])

let app: MarkedApp
beforeAll(async () => {
  app = await startMarkedApp()
  return () => app.close()
}, TIMEOUT_MS)

const readTables = (): Map<string, string> =>
  new Map(
    app.database
      .prepare(`SELECT name FROM sqlite_schema WHERE type = 'table'`)
      .all()
      .map(({ name }) => String(name))
      .filter((name) => !IGNORED_TABLES.has(name))
      .map((name) => {
        const filter = name === 'documents' ? `WHERE name NOT LIKE 'data history %'` : ''
        return [name, JSON.stringify(app.database.prepare(`SELECT * FROM ${name} ${filter}`).all())]
      }),
  )
const findLastEntry = async () => (await app.admin.actions.audit({ limit: 1 }))[0]?.id

test('every command that changes stored data leaves an audit entry', { timeout: TIMEOUT_MS }, async () => {
  blockOtherServers(app.port)
  const target = await findTarget(app, app.connectionId, 'shop')
  await app.admin.exposure.check(target)
  await expect.poll(async () => (await app.admin.exposure.review(target)).findings).not.toEqual([])
  const common: Record<string, Record<string, Inputs<unknown>>> = getMethodInputs(app, target, app.admin)
  const own: Record<string, Record<string, Inputs<unknown>> | undefined> = getAdminInputs(app, target)
  const functions: Record<string, Record<string, (...args: never[]) => Promise<unknown> | object>> = app.admin
  for (const [domain, methods] of Object.entries<Contract[string]>(contract))
    for (const [verb, { kind }] of Object.entries(methods)) {
      const name = `${domain}.${verb}`
      const isExempt = EXEMPTIONS.some(([commands]) => commands.test(name))
      if (kind !== 'command' || isExempt || NEEDS_SERVERS.test(name)) continue
      const inputs = own[domain]?.[verb] ?? common[domain]?.[verb] ?? 'adminOnly'
      const errors: string[] = []
      const list = inputs === 'adminOnly' ? [] : typeof inputs === 'function' ? await inputs() : inputs
      for (const input of list) {
        const [before, lastEntry] = [readTables(), await findLastEntry()]
        try {
          await Reflect.apply(functions[domain]?.[verb] ?? Function, null, [input])
        } catch (error) {
          errors.push(String(error))
        }
        const changed = [...readTables()].flatMap(([table, rows]) =>
          rows === before.get(table) ? [] : table,
        )
        if ((await findLastEntry()) === lastEntry) expect.soft(changed, `${name} left no entry`).toEqual([])
      }
      expect
        .soft(errors.length, `${name} needs a working input in adminInputs.ts. ${errors[0] ?? ''}`)
        .toBeLessThan(list.length)
    }

  const entries = await app.admin.actions.audit({ limit: 2000 })
  const sentences = entries.map((each) => toAuditSentence(each).parts.join(''))
  expect(sentences).toEqual(
    expect.arrayContaining([
      'Turned off the alert rule Node down',
      'Removed the alert channel log',
      'Muted “broken is down”',
      'Turned off the site checks of main',
    ]),
  )
  const text = JSON.stringify(entries)
  expect([...app.markers].filter(([, value]) => text.includes(value))).toEqual([])
})

test('a cluster’s Activity has the shared settings, unless the token is limited', async () => {
  const { connectionId, signIn } = app
  const search = async (draft: Parameters<typeof signIn>[0]) => {
    const client = await signIn(draft)
    const input = { connectionId, withShared: true, search: 'created token', limit: 1 }
    return (await client.actions.audit(input)).map(({ target }) => target)
  }
  expect(await search({ name: 'vera', role: 'viewer' })).toEqual(['vera'])
  expect(await search({ name: 'carl', role: 'admin', clusters: [connectionId] })).toEqual([])
  expect(await search({ name: 'stan', role: 'operator', stacks: ['shop'] })).toEqual([])
})

test('the filter finds entries and events beyond the limit, by their displayed words', async () => {
  const { connectionId, admin, signIn } = app
  const input = { connectionId, limit: 1 }
  expect(await admin.actions.audit({ ...input, search: 'DEPLOYED blog by tester' })).toMatchObject([
    { what: 'stack.deploy', target: 'blog' },
  ])
  expect(await admin.cluster.events({ ...input, search: 'blog_web was created' })).toMatchObject([
    { actorName: 'blog_web', action: 'create' },
  ])
  const scoped = await signIn({ name: 'blogger', role: 'viewer', stacks: ['blog'] })
  expect(await scoped.actions.audit({ ...input, search: 'by' })).toMatchObject([{ target: 'blog' }])
  expect(await scoped.cluster.events({ ...input, search: 'shop_web' })).toEqual([])
})
