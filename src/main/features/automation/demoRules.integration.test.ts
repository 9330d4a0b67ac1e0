import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { tourPlans } from '../../../demo/seed/demoServices.ts'
import { contract } from '#shared/contract/index.ts'
import type { BackupOverview } from '#shared/storage/backupOverview.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { firstOf } from '#shared/util/streams.ts'
import { waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { testApp } from '#testing/appFixture.ts'
import { DEMO_DESTINATION } from '../backups/index.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

test('the demo’s rules, runs and backups are separate from real ones, and are removed when Swarmdeck quits', async () => {
  // No sample rule is scheduled around noon, so none adds a run during the test.
  vi.setSystemTime(new Date(2026, 4, 4, 12))
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-demo-rules-'))
  const open = async (worksInBackground: boolean) => {
    const app = await testApp({ homeDir, worksInBackground })
    onTestFinished(async () => void (await app.close()))
    const client = localClient(contract, app.handlers, { via: 'browser', user: 'ana' })
    const { id: connectionId } = await client.connections.openDemo(undefined)
    const rules = async () => {
      for await (const each of client.automation.watch({ connectionId })) return each.rules
      return []
    }
    return { app, client, connectionId, rules }
  }
  onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
  const { app, client, connectionId, rules } = await open(true)
  const runningWork: unknown[] = []
  app.onStatusChange(() => runningWork.push(...app.status().runningWork))
  const path = join(homeDir, 'real')
  mkdirSync(path)
  await client.backups.saveDestination({
    name: DEMO_DESTINATION,
    place: { kind: 'folder', path },
    isNew: true,
  })
  const realFiles = readdirSync(path)

  let reading: BackupOverview | undefined
  for await (reading of client.backups.read({ connectionId })) if (reading.ended) break
  expect(reading?.data.find(({ name }) => name === 'auth_db')?.copies).toHaveLength(1)
  const complete = { stack: null, missingCount: 0, lostCount: 0 }
  expect(await client.backups.definitions({ connectionId })).toMatchObject([complete])
  const samples = await rules()
  expect(samples).toHaveLength(5)
  expect(Object.fromEntries(samples.map(({ name, last }) => [name, last?.outcome]))).toMatchObject({
    'Back up all data': 'done',
    'Clear expired sessions': 'done',
  })
  expect(await client.backups.destinations({})).toMatchObject([{ copies: 0 }])
  expect(readdirSync(path)).toEqual(realFiles)
  expect(runningWork).toEqual([])
  expect(app.status()).toMatchObject({ enabledRules: 0, openAlerts: 0 })

  const host = await startTestHost(app.handlers)
  const { text } = await sendRequest(host, 'GET', '/metrics')
  await host.close()
  const age = /^swarmdeck_backup_age_seconds\{.*data="auth_db".*\} (\S+)$/m.exec(text)?.[1]
  const times =
    reading?.data
      .find(({ name }) => name === 'auth_db')
      ?.copies.map(({ createdAt }) => Date.parse(createdAt)) ?? []
  expect(Number(age)).toBeCloseTo((Date.now() - Math.max(...times)) / 1000, -1)

  await client.automation.remove({ id: samples[0]?.id ?? '' })
  await client.connections.openDemo(undefined)
  expect(await rules()).toHaveLength(4)

  const place = reading?.destinations[0]?.place
  const folder = place?.kind === 'folder' ? place.path : ''
  expect(existsSync(folder)).toBe(true)
  await app.close()
  expect(existsSync(folder)).toBe(false)
  const restarted = await open(false)
  expect(await restarted.rules()).toEqual([])
  const audit = await restarted.client.actions.audit({ connectionId, limit: 100 })
  expect(audit.filter(({ what }) => what === 'rule.remove')).toMatchObject([{ target: samples[0]?.name }])
}, 120_000)

async function openDemo() {
  const app = await testApp({ worksInBackground: true })
  onTestFinished(async () => void (await app.close()))
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  return { client, connectionId }
}

test.each([
  { kind: 'service.scale', service: 'shop_api', replicas: 0 },
  { kind: 'stack.remove', stack: 'shop' },
] as const)(
  'the samples run on first use, except one that would fail after $kind',
  async (action) => {
    const { client, connectionId } = await openDemo()
    await firstOf(client.problems.watch({ connectionId }))
    await waitForEnd(client, (await client.actions.run({ connectionId, action })).id)
    const audit = await client.actions.audit({ connectionId, limit: 100 })
    expect(audit.filter(({ who }) => who === 'demo')).toEqual([])

    await client.backups.definitions({ connectionId })
    const { rules } = await firstOf(client.automation.watch({ connectionId }))
    expect(rules.flatMap(({ name, last }) => (last ? [[name, last.outcome]] : []))).toEqual([
      ['Back up all data', 'done'],
    ])
  },
  120_000,
)

test('the demo’s stack files have no warnings', async () => {
  const { client, connectionId } = await openDemo()
  for (const stack of new Set(tourPlans.filter(({ replicas }) => replicas !== 0).map((each) => each.stack))) {
    const { source } = await client.stacks.export({ connectionId, stack })
    const { findings } = await client.stacks.plan({ connectionId, stack, source })
    expect
      .soft(
        findings.filter(({ severity }) => severity !== 'note'),
        stack,
      )
      .toEqual([])
  }
}, 120_000)
