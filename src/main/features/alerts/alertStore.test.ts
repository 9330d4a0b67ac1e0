import { expect, it } from 'vitest'
import { openMemoryDatabase } from '#core/store/database.ts'
import { migrate } from '#core/store/migrations.ts'
import { createAlertStore, type AlertStore } from './alertStore.ts'

const ADD_CONNECTION = "INSERT INTO connections VALUES ('c1', 'prod', 0, '{}', '', 0)"
const ruleNames = (store: AlertStore) => store.settings().rules.map(({ name }) => name)

it('uses the current default rule names in a new installation, even after a restart', () => {
  const database = openMemoryDatabase()
  createAlertStore(database)
  database.exec(ADD_CONNECTION)
  expect(ruleNames(createAlertStore(database))).toContain('Cluster unreachable')
})

it('reads the rule ID from the key of a stored alert', () => {
  const database = openMemoryDatabase()
  database.exec(ADD_CONNECTION)
  const store = createAlertStore(database)
  store.create(
    'c1',
    'node n3 down',
    { ruleName: 'Node down', severity: 'critical', text: '', because: null, remedy: null, link: null },
    0,
  )
  expect(store.listRecent('c1')).toMatchObject([{ ruleId: 'node' }])
})

it('keeps ended alerts for 400 days, and finds them by time and content', () => {
  const database = openMemoryDatabase()
  database.exec(ADD_CONNECTION)
  const store = createAlertStore(database)
  const day = (number: number) => number * 86_400_000
  const details = { ruleName: 'Down', severity: 'critical', because: null, remedy: null, link: null } as const
  for (const number of [0, 5, 100, 403])
    store.resolve(
      store.create('c1', 'node n', { ...details, text: `${number}` }, day(number)),
      day(number),
      true,
    )
  const search = (filter: Partial<Parameters<AlertStore['search']>[1]>) =>
    store.search('c1', { limit: 9, matches: () => true, ...filter }).map(({ text }) => text)
  expect(search({})).toEqual(['403', '100', '5'])
  expect(search({ until: new Date(day(100)).toISOString(), limit: 1 })).toEqual(['100'])
  expect(search({ matches: ({ text }) => text === '5', limit: 1 })).toEqual(['5'])
})

it('lists only the last 30 days as recent', () => {
  const database = openMemoryDatabase()
  database.exec(ADD_CONNECTION)
  const store = createAlertStore(database)
  const details = { ruleName: 'Down', severity: 'critical', because: null, remedy: null, link: null } as const
  for (const daysAgo of [31, 29]) {
    const at = Date.now() - daysAgo * 86_400_000
    store.resolve(store.create('c1', 'node n', { ...details, text: `${daysAgo}` }, at), at, true)
  }
  expect(store.listRecent('c1').map(({ text }) => text)).toEqual(['29'])
})

it.each([
  ['unchanged', {}, 24],
  ['renamed', { name: 'Mine' }, 0],
  ['delayed', { minutes: 5 }, 0],
  ['limited', { only: ['web'] }, 0],
  ['weekly', { remindHours: 168 }, 168],
])('upgrades the rules of format 24, with “Automation failed” %s', (_, change, remindHours) => {
  const database = openMemoryDatabase()
  const store = createAlertStore(database)
  const rules = store
    .settings()
    .rules.slice(0, 27)
    .map((rule) => ({
      ...rule,
      remindHours: 0,
      channels: rule.id === 'away' ? ['all', 'pager'] : rule.on ? ['all'] : [],
      ...(rule.id === 'automation' && change),
    }))
  const channels = ['all', 'pager', 'unused'].map((id) => ({ id, name: id, kind: 'command', target: 'true' }))
  const document = JSON.stringify({ rules, channels, offered: rules.map(({ id }) => id) })
  database.prepare('UPDATE alert_settings SET document = ?').run(document)
  database.exec('PRAGMA user_version = 24')
  migrate(database)
  expect(store.settings().rules).toMatchObject([
    ...rules.map((rule) => (rule.id === 'automation' ? { ...rule, remindHours } : rule)),
    { id: 'data', channels: ['all'] },
    { id: 'mesh', channels: ['all'] },
    { id: 'monitoring', channels: ['all', 'pager'] },
    { id: 'shareSplit', channels: ['all'] },
    { id: 'mount', channels: ['all'] },
    { id: 'oldPassword', channels: ['all'] },
  ])
})

it('still sends a resolution that was pending in format 24', () => {
  const database = openMemoryDatabase()
  const store = createAlertStore(database)
  const details = { ruleName: '', severity: 'critical', text: '', because: null, remedy: null, link: null }
  for (const endIsNews of [0, 1])
    database
      .prepare(
        `INSERT INTO alerts VALUES (NULL, NULL, 'host self', :at, :at, NULL, :document, '{"chat":"x"}')`,
      )
      .run({ at: new Date().toISOString(), document: JSON.stringify({ ...details, endIsNews }) })
  database.exec('PRAGMA user_version = 24')
  migrate(database)
  expect(store.listPendingResolved('', Date.now())).toMatchObject([{ alert: { id: 2 } }])
})
