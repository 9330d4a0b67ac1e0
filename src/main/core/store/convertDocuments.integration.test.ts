// Version 4de4bfc5 wrote rules21.db.gz. It has three runs of one rule, and no saved alert rules.
// legacySetups.test.ts resumes and undoes converted setups.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { firstOf } from '#shared/util/streams.ts'
import { openInstance } from '#testing/alwaysOnHost/hostFixture.ts'

/** @param sql changes the released database before it is migrated */
async function openReleased(name: string, sql = '') {
  const homeDir = mkdtempSync(join(tmpdir(), 'released-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true }))
  const path = join(homeDir, 'data', 'swarmdeck.db')
  mkdirSync(join(homeDir, 'data'))
  const fixture = new URL(`../../../testing/data/store/${name}.db.gz`, import.meta.url)
  writeFileSync(path, gunzipSync(readFileSync(fixture)))
  const database = new DatabaseSync(path)
  onTestFinished(() => database.close())
  database.exec(sql)
  const { client } = await openInstance({ homeDir, worksInBackground: true })
  const readAutomation = async () => {
    const [connection] = await client.connections.list()
    return firstOf(client.automation.watch({ connectionId: connection?.id ?? '' }))
  }
  return {
    client,
    readAutomation,
    listTriggers: async () => (await readAutomation()).runs.map(({ trigger }) => trigger),
    listDocuments: (table: string) =>
      database
        .prepare(`SELECT document FROM ${table}`)
        .all()
        .map(({ document }) => document),
  }
}

it('derives the trigger of each run', async () => {
  const { listTriggers } = await openReleased('rules21')
  expect(await listTriggers()).toEqual(['catchUp', 'schedule', 'manual'])
})

it.each([
  [{ why: 'commit “Fix” by mia', commit: 'abc1234' }, 'commit'],
  [{ why: 'CPU at 90 %' }, 'unknown'],
  [{ why: 'schedule', trigger: 'alert' }, 'alert'],
])('gives a run with %j the trigger %s', async (fields, trigger) => {
  const { listTriggers } = await openReleased(
    'rules21',
    `UPDATE automation_runs SET document = json_patch(document, '${JSON.stringify(fields)}')`,
  )
  expect(await listTriggers()).toEqual([trigger, trigger, trigger])
})

it.each(['format5', 'format10', 'rules21', '74f928b8'])('keeps the alert names of %s', async (name) => {
  const { rules } = await (await openReleased(name)).client.alerts.rules()
  const names = rules.map((rule) => [rule.id, rule.name])
  expect(Object.fromEntries(names)).toMatchObject({
    away: 'Cluster out of reach',
    network: 'Network between nodes broken',
    serviceCpu: 'Service busy',
    mount: 'Share or disk not mounted',
    oldPassword: 'Old database password',
  })
  expect(new Set(rules.map(({ id }) => id)).size).toBe(rules.length)
})

it('uses the current alert names if the installation has no cluster', async () => {
  const { client } = await openReleased('rules21', 'DELETE FROM connections')
  expect((await client.alerts.rules()).rules[1]).toMatchObject({ name: 'Cluster unreachable' })
})

it.each([
  ['every rule', '{}', 1],
  ['not every rule', '{"channels":[]}', 0],
])('sends the added alert rules to a channel that gets %s', async (_, change, count) => {
  const { client } = await openReleased(
    'format10',
    `UPDATE alert_settings SET document =
     json_set(document, '$.rules[0]', json_patch(document -> '$.rules[0]', '${change}'))`,
  )
  expect((await client.alerts.rules()).rules.find(({ id }) => id === 'network')?.channels).toHaveLength(count)
})

it('does not bring back a deleted alert rule', async () => {
  const { client } = await openReleased(
    'format10',
    `UPDATE alert_settings SET document = json_remove(document, '$.rules[1]')`,
  )
  expect((await client.alerts.rules()).rules.map(({ id }) => id)).not.toContain('away')
})

it.each(['{"why":"by', 'null', '{"run":7,"trigger":7}'])(
  'keeps and skips the damaged row %s',
  async (damaged) => {
    const runs = await openReleased(
      'rules21',
      `UPDATE automation_runs SET document = '${damaged}' WHERE id = 3`,
    )
    expect(await runs.readAutomation()).toMatchObject({
      rules: [{ last: { id: 2 } }],
      runs: [{ trigger: 'schedule' }, { trigger: 'manual' }],
    })
    expect(runs.listDocuments('automation_runs')).toContain(damaged)

    const setups = await openReleased(
      'setups10',
      `UPDATE setups SET document = '${damaged}' WHERE document ->> '$.choices.name' = 'draft'`,
    )
    expect((await setups.client.setup.list()).map(({ name }) => name).sort()).toEqual([
      'done',
      'running',
      'stopped',
    ])
    expect(setups.listDocuments('setups')).toContain(damaged)

    const alerts = await openReleased('74f928b8', `UPDATE alert_settings SET document = '${damaged}'`)
    await expect(alerts.client.alerts.rules()).rejects.toMatchObject({ code: 'store.failed' })
    expect(alerts.listDocuments('alert_settings')).toEqual([damaged])
  },
)
