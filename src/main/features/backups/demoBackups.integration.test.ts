// Creates, tests, restores and removes backups on the demo swarm, through the whole application.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { BackupOverview } from '#shared/storage/backupOverview.ts'
import type { Operation } from '#shared/state/operation.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const destination = 'disk'
const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-demo-backups-'))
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

async function read(): Promise<BackupOverview> {
  let last: BackupOverview | null = null
  for await (const each of demo.app.handlers.backups.read({ connectionId: demo.connectionId }, demo.context))
    last = each
  if (last === null) throw new Error('nothing was read')
  return last
}
async function runAction(action: ActionInput): Promise<Operation> {
  const operation = await demo.runToEnd(action)
  expect(operation.state, formatOperation(operation)).toBe('converged')
  return operation
}
const newest = (name: string) => {
  const manifest = readdirSync(join(folder, 'lab', name)).find((each) => each.endsWith('.json')) ?? ''
  return { destination, copy: `lab/${name}/${manifest}`, name }
}

test('backs up the data that a stack has at the time of the backup', async () => {
  const { title, consequences } = await demo.preview({
    kind: 'backup.create',
    sources: [],
    stack: 'shop',
    destination,
  })
  expect([title, ...consequences.slice(0, 2).map(({ text }) => text)]).toEqual([
    'Back up shop?',
    '1 database will be dumped while running: shop_cache.',
    '2 volumes will be copied: shop_search-index.',
  ])
})

test('backs up all data, then tests, restores and removes backups', async () => {
  const { consequences } = await demo.preview({ kind: 'backup.create', sources: [], destination })
  expect(consequences.map(({ text }) => text)).toEqual([
    '2 databases will be dumped while running: auth_db and shop_cache.',
    '3 volumes will be copied: monitoring_prometheus and shop_search-index.',
    'monitoring_prometheus and shop_search will keep running.',
    'Services, stack files and secrets will not be saved, because disk has no passphrase.',
    'The backups will be saved to disk.',
    'No existing backups will be deleted.',
  ])
  await runAction({ kind: 'backup.create', sources: [], destination })
  expect((await read()).data.map(({ name, state }) => [name, state])).toEqual([
    ['auth_db', 'backedUp'],
    ['shop_cache', 'backedUp'],
    ['monitoring_prometheus', 'backedUp'],
    ['shop_search-index', 'backedUp'],
    ['shop_search-index', 'backedUp'],
  ])
  // The node failure prediction includes the date of each volume's backup.
  const { connectionId, context } = demo
  const node = { connectionId, node: 'demo-node1' }
  const { findings } = await demo.app.handlers.nodes.failure(node, context)
  expect(findings.map(({ detail }) => detail).join()).toMatch(
    /monitoring_prometheus of monitoring_prometheus \(last backup: [\d-]+ [\d:]+ UTC\)/,
  )
  const details: string[] = []
  for (const name of ['auth_db', 'shop_cache', 'monitoring_prometheus'])
    details.push((await runAction({ kind: 'backup.test', ...newest(name) })).detail)
  expect(details).toEqual([
    'The backup of auth_db can be restored: 1 database, 14 tables',
    'The backup of shop_cache can be restored: 12840 keys',
    expect.stringMatching(/^The backup of monitoring_prometheus can be restored: \d+ files?, /),
  ])

  const into = { kind: 'newVolume', volume: 'auth_db-data', node: 'demo-node5', move: true } as const
  const preview = await demo.preview({ kind: 'backup.restore', ...newest('auth_db'), into })
  expect(preview.consequences.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^Backup from .*, made on demo-node4/),
    'The backup will be loaded into the new volume auth_db-data on demo-node5.',
    'auth_db will restart with the new volume.',
    'auth_db will run only on demo-node5, where its data is stored.',
    'The stack file for auth does not include this change.',
    expect.stringContaining('deploy'),
  ])
  const moved = await runAction({ kind: 'backup.restore', ...newest('auth_db'), into })
  expect(moved.detail).toBe(
    'auth_db-data on demo-node5 contains the restored data; auth_db uses the new volume',
  )
  const replaced = await runAction({
    kind: 'backup.restore',
    ...newest('monitoring_prometheus'),
    into: { kind: 'inPlace' },
  })
  expect(replaced.detail).toMatch(
    /^monitoring_prometheus contains the restored data\. The previous data is in monitoring_prometheus-before-\S+$/,
  )
  await runAction({ kind: 'backup.remove', copies: [newest('auth_db')] })
  expect((await read()).data[0]).toMatchObject({ name: 'auth_db', copies: [] })
}, 120_000)

test('reports missing data as failed and still backs up the rest', async () => {
  const sources = [
    { kind: 'database', service: 'old_db' },
    { kind: 'volume', volume: 'old', node: 'demo-node2' },
    { kind: 'volume', volume: 'monitoring_prometheus', node: 'demo-node1' },
  ] as const
  const { steps, state, error } = await demo.runToEnd({
    kind: 'backup.create',
    sources: [...sources],
    destination,
  })
  expect(steps.map((step) => `${step.state}: ${step.detail.replace(/\d.*/, '')}`)).toEqual([
    'failed: The service old_db no longer exists.',
    'failed: The volume old no longer exists on demo-node',
    'done: ',
  ])
  expect([state, error?.message]).toEqual([
    'failed',
    expect.stringMatching(
      /^The service old_db no longer exists\. The volume old no longer exists .* Backed up 1 of 3 items/,
    ),
  ])
})
