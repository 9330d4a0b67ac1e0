import { expect, onTestFinished, test } from 'vitest'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { listPeriods } from './siteIntervals.ts'
import { createUptimeStore } from './uptimeStore.ts'

const midnight = Date.parse('2027-01-09T00:00:00Z')
const now = midnight + DAY_MS / 2

function openStore() {
  const database = openMemoryDatabase()
  onTestFinished(() => database.close())
  const store = createUptimeStore(database)
  /** Times are in seconds from midnight. */
  const add = (since: number, until: number, cause?: string, to = store) => {
    const down = cause === undefined ? undefined : { cause, stack: 'shop' }
    to.add('swarm', 'a.test', { since: midnight + since * 1000, until: midnight + until * 1000, down })
    to.save(now)
  }
  const readPeriods = () =>
    listPeriods(store.readIntervals('swarm', 'a.test', now), () => true).map(
      ({ state, since, until, causes, isPartial }) =>
        `${since.slice(11, 16)}-${until.slice(11, 16)} ${state}${isPartial ? ' at least' : ''} ${causes.join()}`.trim(),
    )
  const readUptime = () => store.readUptime('swarm', now)[0]
  const countDays = () => database.prepare('SELECT count(*) AS days FROM site_days').get()?.['days']
  return { database, store, add, readPeriods, readUptime, countDays }
}

test('splits an outage at midnight for the bars, and lists it once with its causes', () => {
  const { store, add, readPeriods, readUptime } = openStore()
  add(-600, -120)
  add(-120, 60, '502')
  add(60, 180, '503')
  add(180, 600)
  expect(readPeriods()).toEqual(['23:58-00:03 down 502,503'])
  expect(readUptime()).toMatchObject({ percent: 75, firstDay: '2026-10-12' })
  expect(readUptime()?.upSeconds.slice(-3)).toEqual([0, 480, 420])
  expect(readUptime()?.downSeconds.slice(-3)).toEqual([0, 120, 180])
  expect(store.readUptime('another swarm', now)).toEqual([])
})

test('lists a gap between two parts of an outage, and leaves it out of the percentage', () => {
  const { add, readPeriods, readUptime } = openStore()
  add(0, 60)
  add(60, 120, '502')
  add(3600, 3660, '502')
  add(3660, 3720)
  add(3735, 3735 + 120)
  expect(readPeriods()).toEqual([
    '01:00-01:01 down at least 502',
    '00:02-01:00 unwatched',
    '00:01-00:02 down at least 502',
  ])
  expect(readUptime()?.percent).toBe(66.66)
})

test('stores one interval for many checks', () => {
  const { store, add } = openStore()
  for (let minute = 0; minute < 10; minute++) add(minute * 60, minute * 60 + 60)
  expect(store.readIntervals('swarm', 'a.test', now)).toHaveLength(1)
})

test('counts time once if two processes report it, and keeps the outage in either order', () => {
  const { database, add, readPeriods, readUptime } = openStore()
  const other = createUptimeStore(database)
  add(0, 600)
  add(120, 240, '502', other)
  add(180, 300, '502')
  add(30, 900, undefined, other)
  expect(readPeriods()).toEqual(['00:02-00:05 down 502'])
  expect([readUptime()?.upSeconds.at(-1), readUptime()?.downSeconds.at(-1)]).toEqual([720, 180])
})

test('reports 100% only without an outage', () => {
  const { add, readUptime } = openStore()
  add(-89 * 86_400, 0)
  expect(readUptime()?.percent).toBe(100)
  add(0, 0.001, '502')
  expect(readUptime()?.percent).toBe(99.99)
})

test('prunes after 400 days', () => {
  const { add, countDays } = openStore()
  add(-500 * 86_400, 60)
  expect(countDays()).toBe(401)
})

test('keeps the record while the clock is years ahead, and ignores that time afterward', () => {
  const { store, add, readUptime } = openStore()
  add(-10 * 86_400, 60)
  const before = readUptime()
  const future = now + 3000 * DAY_MS
  store.add('swarm', 'a.test', { since: future, until: future + 60_000 })
  store.save(future)
  expect(readUptime()).toEqual(before)
})

test('leaves a gap if a write fails, and continues afterward', () => {
  const { database, add, readPeriods } = openStore()
  add(0, 60)
  database.exec(
    `CREATE TRIGGER full BEFORE INSERT ON site_days BEGIN SELECT raise(FAIL, 'disk is full'); END`,
  )
  expect(() => add(60, 120)).toThrow('disk is full')
  database.exec('DROP TRIGGER full')
  add(120, 180)
  expect(readPeriods()).toEqual(['00:01-00:02 unwatched'])
})
