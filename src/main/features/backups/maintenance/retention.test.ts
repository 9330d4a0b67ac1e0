import { describe, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import type { ScopedBackups, StoredBackup } from '../backupTypes.ts'
import { backupAt, LEGACY } from '#testing/backups/backupFixture.ts'
import { testAndPruneBackups } from './testAndPruneBackups.ts'
import { getInheritedFields, findExpiredBackups, findProtectedBackups, findSizeDrops } from './retention.ts'

const timeOf = (day: number): string => new Date(Date.UTC(2026, 0, day)).toISOString()
const days = (copies: Iterable<StoredBackup>): number[] =>
  [...copies].map(({ createdAt }) => (Date.parse(createdAt) - Date.UTC(2026, 0, 0)) / DAY_MS)
const result = (day: number, passed: boolean) => ({ tested: { at: timeOf(day), passed, detail: '' } })
const SMALL = { bytes: 1536 }

/** Simulates a backup rule: makes one backup a day, and applies retention after each backup. */
class History {
  series: StoredBackup[] = []
  day = 0

  run(
    times: number,
    ruleId: string | undefined,
    copies: number,
    change: Partial<StoredBackup> = {},
    keepDays = 0,
  ): this {
    for (let count = 0; count < times; count += 1) {
      this.day += 1
      const added = backupAt(timeOf(this.day), { ruleId, ...getInheritedFields(this.series), ...change })
      const all = [added, ...this.series]
      const expired = findExpiredBackups(all, ruleId, { copies, days: keepDays }, new Date(added.createdAt))
      this.series = all.filter((copy) => !expired.includes(copy))
    }
    return this
  }

  accept(): this {
    this.series = this.series.map((copy, index) =>
      index === 0 ? { ...copy, sizeAcceptedAt: copy.createdAt } : copy,
    )
    return this
  }
}

describe('retention', () => {
  test('keeps backups by number and by age', () => {
    expect(days(new History().run(5, 'a', 2).series)).toEqual([5, 4])
    expect(days(new History().run(5, 'a', 1, {}, 3).series)).toEqual([5, 4, 3])
  })

  test('deletes no backup of another rule, and no legacy backup', () => {
    const history = new History().run(2, undefined, 1, LEGACY).run(3, 'nightly', 30).run(3, 'hourly', 1)
    expect(days(history.series)).toEqual([8, 5, 4, 3, 2, 1])
    expect(days(history.run(2, undefined, 1).series)).toEqual([10, 8, 5, 4, 3, 2, 1])
    expect(days(history.run(1, 'nightly', 1).series)).toEqual([11, 10, 8, 2, 1])
  })

  test.each([
    { fileProblem: 'missing' },
    { fileProblem: 'wrongSize' },
    { inconsistent: true },
    result(9, false),
  ] as const)('does not count an unusable backup as kept: %o', (unusable) => {
    const history = new History().run(2, 'a', 2).run(3, 'a', 2, unusable)
    expect(days(history.series)).toEqual([5, 4, 3, 2, 1])
    expect(days(history.run(2, 'a', 2).series)).toEqual([7, 6])
  })

  test('keeps a damaged backup for a day, so that its alert fires', () => {
    const { series } = new History()
      .run(1, 'a', 1, { tested: { ...result(2, false).tested, code: 'backup.damaged' } })
      .run(1, 'a', 1)
    expect(days(series)).toEqual([2, 1])
    expect(days(findExpiredBackups(series, 'a', { copies: 1, days: 0 }, new Date(timeOf(3))))).toEqual([1])
  })

  test('keeps the last backup that passed a test if the latest test failed', () => {
    const history = new History()
      .run(1, 'a', 2, result(1, true))
      .run(1, 'a', 2, result(2, false))
      .run(4, 'a', 2)
    expect(days(history.series)).toEqual([6, 5, 1])
  })
})

describe('size drops', () => {
  test('keeps the last full-size backup, regardless of how many backups follow', () => {
    const history = new History().run(3, 'a', 2).run(20, 'a', 2, SMALL)
    expect(days(history.series)).toEqual([23, 22, 4, 3])
    expect(days(findProtectedBackups(history.run(5, 'a', 2).series))).toEqual([3])
  })

  test('prevents other rules from deleting the last full-size backup', () => {
    const history = new History().run(1, 'a', 1).run(1, 'b', 1, SMALL).run(3, 'a', 1, SMALL)
    expect(days(history.series)).toEqual([5, 2, 1])
  })

  test('remembers an accepted drop after its backup is deleted, and still reports later drops', () => {
    const history = new History().run(1, 'monthly', 9).run(1, 'a', 1).run(1, 'a', 1, { bytes: 100_000 })
    history.accept().run(3, 'a', 1, { bytes: 100_000 })
    expect([days(history.series), findSizeDrops(history.series)]).toEqual([[6, 1], []])
    expect(days(findProtectedBackups(history.run(1, 'a', 1, SMALL).series))).toEqual([6])
  })

  test('keeps a full-size backup that failed its test, and the usable one before it', () => {
    const history = new History().run(1, 'a', 1).run(1, 'a', 1, result(2, false)).run(3, 'a', 1, SMALL)
    expect(days(findProtectedBackups(history.series))).toEqual([2, 1])
  })

  test('counts every empty backup as a drop, but ignores small changes in small backups', () => {
    const small = () => new History().run(1, 'a', 1, { bytes: 4000 })
    expect(findSizeDrops(small().run(1, 'a', 1, SMALL).series)).toEqual([])
    expect(days(findProtectedBackups(small().run(2, 'a', 1, { bytes: 3600, empty: true }).series))).toEqual([
      1,
    ])
    const alwaysEmpty = new History().run(3, 'a', 1, { empty: true })
    expect(findSizeDrops(alwaysEmpty.series)).toEqual([])
  })
})

test('the weekly test of a MySQL database that was always empty finds no drop', () => {
  const tested = backupAt(timeOf(2), { kind: 'mysql', bytes: 5000, empty: true })
  const dropsAfter = (bytes: number) => findSizeDrops([tested, backupAt(timeOf(1), { kind: 'mysql', bytes })])
  expect(dropsAfter(5000)).toEqual([])
  expect(dropsAfter(5600)).toHaveLength(1)
  const marked = { ...result(2, false).tested, inferred: true }
  expect(
    findSizeDrops([tested, backupAt(timeOf(1), { kind: 'mysql', bytes: 5000, tested: marked })]),
  ).toEqual([])
})

test('a failed restore test fails the backup and prevents deletion of older backups', async () => {
  const copy = backupAt(timeOf(1), { kind: 'postgres', ruleId: 'a' })
  const prune = vi.fn<ScopedBackups['prune']>(async () => ({ deleted: [], notes: [] }))
  const tools = toolsWith({ storedBackups: { ...toolsWith({}).storedBackups, prune } })
  const steps = {
    engine: () => Promise.reject(new AppError('link.lost', 'The connection was lost.')),
    state: () => emptyClusterState({ state: 'idle' }),
  }
  const finish = (testEveryDays: number) =>
    testAndPruneBackups(copy, { testEveryDays }, { tools, steps }, new AbortController().signal).next()
  await expect(finish(7)).rejects.toMatchObject({ code: 'link.lost' })
  expect(prune).not.toHaveBeenCalled()
  await finish(0)
  expect(prune).toHaveBeenCalledOnce()
})

test('a backup that is dated in the future does not push out a real one', () => {
  const series = [9, 2, 1].map((day) => backupAt(timeOf(day)))
  expect(days(findExpiredBackups(series, undefined, { copies: 1, days: 0 }, new Date(timeOf(3))))).toEqual([
    1,
  ])
})

test('a small backup whose file is lost does not hide the drop in size of the next one', () => {
  const lost = backupAt(timeOf(2), { ...SMALL, fileProblem: 'missing' })
  const [drop] = findSizeDrops([backupAt(timeOf(3), SMALL), lost, backupAt(timeOf(1))])
  expect(drop?.small.createdAt).toBe(timeOf(3))
})

test.each([
  [true, true, 0],
  [undefined, true, 0],
  [false, true, 1],
  [false, false, 1],
])('an emptied Redis (cache before: %s, after: %s) has %i size drops', (before, after, count) => {
  const series = [
    backupAt(timeOf(2), { kind: 'redis', cache: after, empty: true }),
    backupAt(timeOf(1), { kind: 'redis', cache: before }),
  ]
  expect(findSizeDrops(series)).toHaveLength(count)
})
