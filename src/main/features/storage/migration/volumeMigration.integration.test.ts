// Tests how volume migrations and mounts affect automation rules and stack files. Runs the whole app on
// the demo swarm.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { keychain } from '#testing/appFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import {
  clientOf,
  deployWithVolume,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let demo: LabApp
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 12 }),
    () => [],
    false,
    { secrets: keychain },
  )
})
afterAll(() => demo.close())

it('updates backup rules and the stack file after a migration to a CIFS share and after a new mount', async () => {
  const { connectionId } = demo
  const client = clientOf(demo)
  await deployWithVolume(demo, 'm', 'nginx:1.27')
  await client.automation.add({
    connectionId,
    name: 'Nightly',
    on: false,
    when: { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' },
    actions: [
      {
        kind: 'backup.create',
        destination: 'nas',
        sources: [{ kind: 'volume', volume: 'm_data', node: 'node1' }],
      },
    ],
  })
  const options = {
    type: 'cifs',
    device: '//files.invalid/team',
    o: 'username=ann,password=se,,cr$et-4711,vers=3.0',
  }
  const migrate = { kind: 'volume.migrate', volume: 'm_data', name: 'm_team', options, copy: false } as const
  const preview = await demo.preview(migrate)
  expect(preview.stackFile?.after, JSON.stringify(preview.consequences)).toContain('${SHARE_PASSWORD_TEAM}')
  const migrated = await runToSuccess(demo, migrate)
  await runToSuccess(demo, {
    kind: 'volume.mount',
    service: 'm_app',
    name: 'extra',
    target: '/extra',
    noCopy: true,
    acceptDataLoss: true,
  })

  const plan = await planSavedFile(demo, 'm')
  expect(serviceVerbs(plan)).toEqual(['leave'])
  expect(JSON.stringify([preview, migrated, plan])).not.toContain('et-4711')
  expect(demo.hasRecorded('et-4711')).toBe(false)
  const rules = await client.automation.watch({ connectionId })[Symbol.asyncIterator]().next()
  expect(rules.value).toMatchObject({ rules: [{ actions: [{ sources: [{ volume: 'm_team' }] }] }] })
}, 120_000)

it('the result warns if the stack file cannot be changed', async () => {
  const { detail } = await runToSuccess(demo, {
    kind: 'volume.migrate',
    volume: 'monitoring_prometheus',
    name: 'metrics',
    options: {},
    copy: false,
  })
  expect(detail).toMatch(/next deploy.*monitoring_prometheus/)
}, 120_000)
