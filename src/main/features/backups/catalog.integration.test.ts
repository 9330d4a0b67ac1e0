// Tests backup identity, retention and scheduled restore tests. Runs the whole application against the demo
// swarm.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { backUpData } from '#shared/actions/backups.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { backupManifest, type BackupManifest } from '#shared/storage/backup.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { backupAt, LEGACY } from '#testing/backups/backupFixture.ts'

const destination = 'disk'
const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-catalog-'))
let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 5, services: 12 }),
    () => [],
  )
  const place = { kind: 'folder', path: folder } as const
  await demo.app.handlers.backups.saveDestination({ name: destination, place, isNew: true }, demo.context)
})
afterAll(async () => {
  await demo.close()
  rmSync(folder, { recursive: true })
})

async function row(name: string): Promise<DataWithBackups | undefined> {
  let found: DataWithBackups | undefined
  for await (const { data } of demo.app.handlers.backups.read(
    { connectionId: demo.connectionId },
    demo.context,
  ))
    found = data.find((each) => each.name === name)
  return found
}

type Options = Pick<Extract<ActionInput, { kind: 'backup.create' }>, 'keep' | 'testEveryDays'>

async function backUp(service: string, ruleId: string | null, options: Options): Promise<void> {
  const { app, connectionId, context } = demo
  const input = action.parse({
    kind: 'backup.create',
    sources: [{ kind: 'database', service }],
    destination,
    ...options,
  })
  const caller = { ...context.caller, ...(ruleId === null ? {} : { ruleId }) }
  const started = await app.handlers.actions.run({ connectionId, action: input }, { ...context, caller })
  const ended = await demo.until(started, ({ state }) => state !== 'running')
  expect(ended.state, formatOperation(ended)).toBe('converged')
}

test('a rule tests a backup before it deletes the tested one, and a manual backup deletes nothing', async () => {
  await backUp('shop_cache', 'nightly', { keep: { copies: 1 } })
  expect((await row('shop_cache'))?.copies).toMatchObject([{ origin: 'rule', tested: { passed: true } }])
  await backUp('shop_cache', null, {})
  await backUp('shop_cache', 'nightly', { keep: { copies: 1 } })
  expect((await row('shop_cache'))?.copies.map(({ origin, tested }) => [origin, tested?.passed])).toEqual([
    ['rule', true],
    ['manual', undefined],
  ])
})

test("previews only the rule's own backups that its next run deletes", async () => {
  for (const ruleId of ['hourly', 'hourly', null]) await backUp('shop_cache', ruleId, { testEveryDays: 0 })
  const preview = async (ruleId: string, copies: number, days = 0, nextAt: string | null = null) => {
    const sources = [{ kind: 'database', service: 'shop_cache' }]
    const edited = backUpData.schema.parse({
      kind: 'backup.create',
      sources,
      destination,
      keep: { copies, days },
    })
    const input = { connectionId: demo.connectionId, ruleId, nextAt, action: edited }
    const { text, detail } = await demo.app.handlers.backups.previewRetention(input, demo.context)
    return `${text} ${detail}`
  }
  expect(await preview('hourly', 2)).toMatch(/will delete 1 older backup\. shop_cache: \d{4}-/)
  expect(await preview('hourly', 3)).toContain('will not delete any')
  expect(await preview('other', 1)).toContain('will not delete any')
  expect(await preview('hourly', 1, 1)).toContain('will not delete any')
  expect(await preview('hourly', 1, 1, '2099-01-01T00:00:00.000Z')).toContain('will delete 2 older backups')
})

test('keeps the last full-size backup until the user accepts the size of a much smaller backup', async () => {
  const options = { keep: { copies: 1 }, testEveryDays: 0 }
  await backUp('auth_db', 'nightly', options)
  const [name = ''] = readdirSync(join(folder, 'lab/auth_db')).filter((each) => each.endsWith('.json'))
  const file = join(folder, 'lab/auth_db', name)
  writeFileSync(
    file,
    JSON.stringify({ ...backupManifest.parse(JSON.parse(readFileSync(file, 'utf8'))), bytes: 1e9 }),
  )
  await backUp('auth_db', 'nightly', options)
  const shrunk = await row('auth_db')
  expect(shrunk).toMatchObject({ state: 'undersized', copies: [{ undersized: true }, { protected: true }] })

  const copies = [{ destination, copy: `lab/auth_db/${name}`, name: 'auth_db' }]
  const { consequences } = await demo.preview({ kind: 'backup.remove', copies })
  expect(consequences.map(({ tone }) => tone)).toEqual(['bad', 'bad', 'ok'])

  await demo.app.handlers.backups.acceptSize(
    { connectionId: demo.connectionId, dataId: shrunk?.dataId ?? '' },
    demo.context,
  )
  await backUp('auth_db', 'nightly', options)
  expect(await row('auth_db')).toMatchObject({ state: 'backedUp', copies: [{ origin: 'rule' }] })
})

test('backups without ids stay with their swarm when its connection is renamed', async () => {
  const name = 'monitoring_prometheus'
  const stem = '2026-01-01T030000Z'
  const change = { ...LEGACY, cluster: 'lab', name, node: 'demo-node1', file: `${stem}.tar.zst` }
  const manifest: BackupManifest = backupManifest.parse(backupAt('2026-01-01T03:00:00.000Z', change))
  mkdirSync(join(folder, 'lab', name))
  writeFileSync(join(folder, 'lab', name, manifest.file), 'x')
  writeFileSync(join(folder, 'lab', name, `${stem}.json`), JSON.stringify(manifest))
  const expected = { state: 'outOfDate', cluster: null, copies: [{ origin: 'legacy' }] }
  expect(await row(name)).toMatchObject(expected)
  await demo.app.handlers.connections.update({ id: demo.connectionId, name: 'production' }, demo.context)
  expect(await row(name)).toMatchObject(expected)
})
